package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proto.storage.v1.GroupCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A replica whose power is cut at each step of some work, and a model that only applies the same commands. */
final class CutScenario implements AutoCloseable {

    static final long FIRST = PackingReplica.uid(1, 0);
    static final long SECOND = PackingReplica.uid(2, 0);
    static final long ARRIVAL_MILLIS = 1_767_225_600_000L;

    /** Log files of blocks with this size become final. */
    static final int LARGE = 1000;

    static final int SMALL = 20;

    final PackingReplica replica;
    final PackingReplica model;

    /** How many log files of large blocks may remain after packing. */
    int finalFiles;

    private final List<GroupCommand> log = new ArrayList<>();

    CutScenario(Path directory) {
        replica = replica(directory.resolve("replica"), 1);
        model = replica(directory.resolve("model"), 2);
        apply(PackingReplica.open(FIRST, SECOND));
    }

    private static PackingReplica replica(Path base, long seed) {
        PackingReplica replica = new PackingReplica(base, seed, 64 << 10, stream -> Duration.ofDays(1000));
        replica.damageIsInjected = false;
        return replica;
    }

    void apply(GroupCommand command) {
        applyWhileAway(command);
        catchUp();
    }

    /** Commits a command without the replica. */
    void applyWhileAway(GroupCommand command) {
        log.add(command);
        model.apply(1, command);
    }

    void catchUp() {
        replica.catchUp(log);
    }

    /** Returns the command that appends a block with one record. */
    GroupCommand appending(long uid, int bytes) {
        return Commands.append(ARRIVAL_MILLIS, Commands.block(uid, Commands.random(log.size(), 1, bytes)));
    }

    void append(long uid, int blocks, int bytes) {
        for (int i = 0; i < blocks; i++) {
            apply(appending(uid, bytes));
        }
    }

    void roll() {
        replica.log.roll(replica.rig.replica);
    }

    void closeAndPurgeTheLog() {
        replica.log.close(replica.rig.replica);
    }

    /** Does all background work that comes due, and then makes the rows durable, which shows what they have outrun. */
    void reclaim() {
        for (int round = 0; round < 4; round++) {
            replica.finishRound();
        }
        var unused = replica.rig.replica.flush();
    }

    PowerCuts cutDuring(Runnable work) {
        return PowerCuts.during(replica, work);
    }

    /** Starts the replica without a peer, and checks that it has all that it had acknowledged. */
    void start(PowerCuts.Case crash) {
        replica.restartFrom(crash.state());
        assertThat(replica.rig.index()).as("the last entry").isGreaterThanOrEqualTo(crash.acknowledged());
    }

    /** Checks that the replica has the model's records, also after it has packed, and that it then has no file without a purpose. */
    void verify() {
        catchUp();
        Map<Long, String> expected = model.rig.digests();
        assertThat(replica.rig.digests()).as("the shards").isEqualTo(expected);
        boolean allowed = replica.allowed;
        replica.allowed = true;
        replica.settle();
        replica.allowed = allowed;
        assertThat(replica.rig.digests()).as("the shards after packing").isEqualTo(expected);
        assertThat(replica.metric("reclaim_stalled")).as("a stalled packer").isZero();
        assertThat(replica.files("entries")).as("log files").hasSizeLessThanOrEqualTo(finalFiles);
        assertThat(replica.files("packing")).as("markers").isEmpty();
        assertThat(replica.files("packs")).as("the files of the packs").hasSize((int) replica.metric("packs"));
        assertThat(replica.rig.directory.toFile().list())
                .isSubsetOf("db", "unverified", "unverified.new", "checkpoints");
    }

    void recover(PowerCuts.Case crash) {
        start(crash);
        verify();
    }

    @Override
    public void close() {
        try (model) {
            replica.close();
        }
    }
}
