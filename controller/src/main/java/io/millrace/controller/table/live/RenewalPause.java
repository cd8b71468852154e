package io.millrace.controller.table.live;

import io.millrace.controller.table.state.LeaseTables;
import io.millrace.proto.storage.v1.AttributeState;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/** How long renewals of leases wait for each other, so that they share an entry of the log. */
final class RenewalPause {

    static final Duration LONGEST = Duration.ofMillis(125);

    /**
     * What all pauses together may add to the time in which a worker renews its leases. The Kinesis Client Library renews five at a time, so a
     * worker with 100 leases waits 20 times, for 125 ms each. It begins again every 3.3 s, and loses a lease that it has not renewed for 10 s:
     * that leaves time for a change of the leader. An application that has set a third of that keeps its leases while no server fails.
     */
    private static final Duration IN_ALL = Duration.ofMillis(2500);

    private static final int AT_A_TIME = 5;

    private RenewalPause() {}

    /** The pause that suits the worker with the most leases. */
    static Duration of(LeaseTables tables) {
        Map<String, Integer> leases = new HashMap<>();
        tables.byName()
                .values()
                .forEach(table -> table.items().values().forEach(item -> {
                    String owner = item.getAttributes()
                            .getValuesOrDefault("leaseOwner", AttributeState.getDefaultInstance())
                            .getS();
                    if (!owner.isEmpty()) {
                        leases.merge(owner, 1, Integer::sum);
                    }
                }));
        int most = leases.isEmpty() ? 0 : Collections.max(leases.values());
        Duration pause = IN_ALL.multipliedBy(AT_A_TIME).dividedBy(Math.max(most, AT_A_TIME));
        return pause.compareTo(LONGEST) < 0 ? pause : LONGEST;
    }
}
