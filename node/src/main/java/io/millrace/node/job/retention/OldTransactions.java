package io.millrace.node.job.retention;

import io.millrace.common.env.TimeSource;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.TransactionCoordinator;
import io.millrace.node.replica.GroupReplica;
import io.millrace.proto.internal.v1.OpenTransaction;
import io.millrace.proto.internal.v1.ReportTransactionsRequest;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tells the coordinator of the transactions that have been open for a while in the groups that this node leads. The coordinator
 * aborts any that it does not know, so none can hold readers back forever.
 */
public final class OldTransactions {

    /** How often to report, and how old a transaction must be for that. */
    public static final Duration INTERVAL = Duration.ofSeconds(10);

    private static final int MAX_REPORTED = 1000;

    private final ClusterView view;
    private final TimeSource time;
    private final TransactionCoordinator coordinator;

    public OldTransactions(ClusterView view, TimeSource time, TransactionCoordinator coordinator) {
        this.view = view;
        this.time = time;
        this.coordinator = coordinator;
    }

    /** Sends one report for each group that has such transactions. */
    public void report() {
        view.image().groups().keySet().stream()
                .flatMap(group -> view.replica(group).stream())
                .filter(replica -> replica.log().leadership().ready())
                .forEach(this::report);
    }

    private void report(GroupReplica replica) {
        long now = time.wallMillis();
        Set<Long> numbers = new HashSet<>();
        List<OpenTransaction> old = replica.shards().stream()
                .flatMap(shard -> replica.transactions().openIn(shard.uid()).stream())
                // A clock that was ahead has left arrival times in the future.
                .filter(open -> Math.abs(now - open.sinceMillis()) >= INTERVAL.toMillis())
                .map(open -> OpenTransaction.newBuilder()
                        .setNumber(open.id().number())
                        .setProducerId(open.id().producerId())
                        .setSinceMillis(open.sinceMillis())
                        .build())
                .sorted(Comparator.comparingLong(OpenTransaction::getSinceMillis))
                .filter(open -> numbers.add(open.getNumber()))
                .limit(MAX_REPORTED)
                .toList();
        if (!old.isEmpty()) {
            coordinator.report(ReportTransactionsRequest.newBuilder()
                    .setGroup(replica.group().value())
                    .addAllTransactions(old)
                    .build());
        }
    }
}
