package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.node.rig.CrashState;
import io.millrace.node.rig.PowerCut;
import io.millrace.node.rig.SimulatedDisk;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/**
 * Collects the crash states of one run: before and after each call to the disk, and at the end, each with the outcomes of {@link
 * PowerCut#outcomes}. States that a start cannot tell apart count once, at their latest moment, because the most was promised then.
 */
final class PowerCuts {

    /**
     * A start deletes the first three directories unread, and the positions are a cache with a checksum. A transfer takes the other
     * files that it has received only if they are whole, and the rest is RocksDB's diary.
     */
    private static final Pattern IRRELEVANT = Pattern.compile(
            ".*/((old|staging|checkpoints)(/.*)?|positions(/.*)?|LOCK|LOG.*)|incoming/(?!packs/|COPY_ID$).*");

    private final Map<Map<String, Integer>, Case> cases = new LinkedHashMap<>();
    private final List<String> moments = new ArrayList<>();
    private final Supplier<PowerCut> disk;
    private final LongSupplier acknowledged;

    /**
     * @param acknowledged the last entry that the replica had promised to keep
     * @param finished whether the work had returned
     */
    record Case(String description, CrashState state, long acknowledged, boolean finished) {}

    interface Check {
        void after(Case crash) throws Exception;
    }

    PowerCuts(Supplier<PowerCut> disk, LongSupplier acknowledged) {
        this.disk = disk;
        this.acknowledged = acknowledged;
    }

    /** Collects the states of some work of a replica. All that was written before is durable. */
    static PowerCuts during(PackingReplica replica, Runnable work) {
        PowerCuts cuts = new PowerCuts(() -> replica.disk.cut(), () -> replica.log.acknowledged());
        replica.disk.writeBack();
        replica.observer = cuts::at;
        work.run();
        replica.observer = moment -> {};
        return cuts.atTheEnd();
    }

    /** Forgets the states of the preparation. */
    void clear() {
        cases.clear();
    }

    void at(SimulatedDisk.Moment moment) {
        add(moment.toString(), false);
    }

    PowerCuts atTheEnd() {
        add("at the end", true);
        return this;
    }

    private void add(String moment, boolean finished) {
        moments.add(moment);
        PowerCut cut = disk.get();
        cut.outcomes().forEach((outcome, survival) -> {
            CrashState state = cut.leave(survival);
            Map<String, Integer> key = state.sizes();
            key.keySet().removeIf(IRRELEVANT.asMatchPredicate());
            cases.put(key, new Case(moment + ", where " + outcome, state, acknowledged.getAsLong(), finished));
        });
    }

    /** Asserts that the work has done what the scenario is about. Each pattern must match a call, such as "link store/db/packs/.*". */
    PowerCuts covering(String... calls) {
        for (String call : calls) {
            assertThat(moments).as("the calls to the disk").anyMatch(moment -> moment.matches("after " + call));
        }
        return this;
    }

    void checkEach(Check check) {
        LoggerFactory.getLogger(PowerCuts.class).info("{} moments leave {} states", moments.size(), cases.size());
        for (Case crash : cases.values()) {
            try {
                check.after(crash);
            } catch (AssertionError | Exception e) {
                throw new AssertionError("After a power failure " + crash.description + ": " + e.getMessage(), e);
            }
        }
    }
}
