package io.millrace.node.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.env.ClusterClock;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ProducerId;
import io.millrace.common.limits.Pressure;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.record.Block;
import io.millrace.common.record.StoredRecord;
import io.millrace.node.fake.FakeLog;
import io.millrace.node.fake.ManualEnvironment;
import io.millrace.node.fake.MemoryReplica;
import io.millrace.node.fake.Samples;
import io.millrace.node.metrics.TrafficMetrics;
import io.millrace.node.partition.PartitionRig;
import io.millrace.node.replica.Commands;
import io.millrace.node.replica.state.Changes;
import io.millrace.node.replica.state.GroupState;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.shard.ShardTransactions;
import io.millrace.node.shard.TransactionId;
import io.millrace.proto.storage.v1.Append;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.testkit.Await;
import io.prometheus.client.CollectorRegistry;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class GroupBatcherTest {

    private static final int KIB = 1024;

    private final ManualEnvironment env = new ManualEnvironment();
    private final MemoryReplica replica = new MemoryReplica(Samples.GROUP, new NodeId("n1"));
    private FakeLog log = replica.log();
    private final Map<String, AppendOutcome> outcomes = new ConcurrentHashMap<>();
    private final List<GroupBatcher> batchers = new ArrayList<>();
    private final Pressures pressures = new Pressures(env.time());
    private TimeSource time = env.time();
    private volatile Duration linger = Duration.ZERO;

    @AfterEach
    void stop() {
        batchers.forEach(GroupBatcher::close);
    }

    @Test
    void anIdleBatcherSubmitsAtOnceAndABusyOneGathers() {
        GroupBatcher batcher = start(new BatcherSettings(1, 64 * KIB, 32 * KIB, 256 * KIB));
        log.hold();
        batcher.append(records(10, "a"));
        Await.until("the first entry is proposed", () -> log.heldCount() == 1);
        batcher.append(records(10, "b", "c"));
        batcher.append(records(11, "d"));
        assertThat(log.proposed()).hasSize(1);
        log.releaseOne();
        Await.until("what was gathered is one entry", () -> log.heldCount() == 1);
        log.releaseOne();
        Await.until("all have outcomes", () -> outcomes.size() == 4);
        List<BlockAppend> gathered = command(1).getAppend().getBlocksList();
        assertThat(gathered).extracting(BlockAppend::getShardUid).containsExactly(10L, 11L);
        assertThat(keys(gathered.get(0))).containsExactly("b", "c");
        assertThat(offsets()).isEqualTo(Map.of("a", 0L, "b", 1L, "c", 2L, "d", 0L));
    }

    @Test
    void keepsTheAllowedNumberOfEntriesInFlight() {
        GroupBatcher batcher = start(new BatcherSettings(3, 256 * KIB, 128 * KIB, 1024 * KIB));
        log.hold();
        for (int i = 0; i < 5; i++) {
            int expected = Math.min(i + 1, 3);
            batcher.append(List.of(record(10, "k" + i, (i < 3 ? 130 : 70) * KIB)));
            Await.until("entry " + i, () -> log.heldCount() == expected);
        }
        log.releaseAll();
        Await.until("all have outcomes", () -> outcomes.size() == 5);
        assertThat(log.proposed()).hasSize(4);
    }

    @Test
    void smallAppendsShareTheEntryAfterTheOneInFlight() {
        GroupBatcher batcher = start(new BatcherSettings(3, 256 * KIB, 128 * KIB, 1024 * KIB));
        log.hold();
        batcher.append(records(10, "first"));
        Await.until("busy", () -> log.heldCount() == 1);
        batcher.append(records(10, "a", "b"));
        batcher.append(records(10, "c"));
        assertThat(log.proposed()).hasSize(1);
        batcher.append(List.of(record(10, "big", 130 * KIB)));
        Await.until("there is enough for another entry", () -> log.heldCount() == 2);
        log.releaseAll();
        Await.until("all have outcomes", () -> outcomes.size() == 5);
        assertThat(log.proposed()).hasSize(2);
        assertThat(offsets()).isEqualTo(Map.of("first", 0L, "a", 1L, "b", 2L, "c", 3L, "big", 4L));
    }

    @Test
    void stampsTheArrivalTimeOfTheEntry() {
        GroupBatcher batcher = start(BatcherSettings.DEFAULTS);
        env.advance(Duration.ofMillis(77));
        batcher.append(records(10, "a"));
        Await.until("stored", () -> outcomes.size() == 1);
        long now = env.time().wallMillis();
        assertThat(command(0).getAppend().getArrivalMillis()).isEqualTo(now);
        StoredBlock stored = replica.read(10, 0, 1, 1).blocks().get(0);
        assertThat(Block.read(stored.bytes()).header().arrivalMillis()).isEqualTo(now);
    }

    @Test
    void nothingIsStampedBeforeTheClustersTimeIsKnown() {
        ClusterClock clock = new ClusterClock(env.time());
        time = clock;
        GroupBatcher batcher = start(BatcherSettings.DEFAULTS);
        batcher.append(records(10, "a"));
        Await.until("refused", () -> outcomes.containsKey("a"));
        assertThat(outcomes.get("a"))
                .isInstanceOfSatisfying(
                        AppendOutcome.Refused.class,
                        refused -> assertThat(refused.code()).isEqualTo(ErrorCode.UNAVAILABLE));
        assertThat(log.proposed()).isEmpty();
        clock.set(ClusterTime.of(env.time().wallMillis() - 5000));
        batcher.append(records(10, "b"));
        Await.until("stored", () -> outcomes.containsKey("b"));
        assertThat(command(0).getAppend().getArrivalMillis())
                .isEqualTo(env.time().wallMillis() - 5000);
    }

    @Test
    void entriesStateAJumpButDoNotMistakeADowntimeForOne() {
        long day = Duration.ofDays(1).toMillis();
        ClusterClock clock = new ClusterClock(env.time());
        time = clock;
        GroupBatcher batcher = start(BatcherSettings.DEFAULTS);
        for (int days : new int[] {2, 5}) {
            long now = env.time().wallMillis() + days * day;
            clock.set(new ClusterTime(now, ClusterTime.Doubt.NONE, new ClusterTime.Followed(days * day, now + day)));
            batcher.append(records(10, "k" + days));
            Await.until("stored", () -> outcomes.containsKey("k" + days));
        }
        assertThat(List.of(command(0), command(1)))
                .map(GroupCommand::getAppend)
                .extracting(Append::getProbationMillis, Append::getJumpMillis, Append::getJumpedToMillis)
                .containsExactly(
                        tuple(2 * day, 0L, 0L),
                        tuple(5 * day, 3 * day, env.time().wallMillis() + 5 * day));
    }

    @Test
    void entriesStateWhatAStepBackHasLeftOfAJump() {
        long hour = Duration.ofHours(1).toMillis();
        ClusterClock clock = new ClusterClock(env.time());
        time = clock;
        GroupBatcher batcher = start(BatcherSettings.DEFAULTS);
        for (int hours : new int[] {0, 25, 24}) {
            clock.set(ClusterTime.of(env.time().wallMillis() + hours * hour));
            batcher.append(records(10, "k" + hours));
            Await.until("stored", () -> outcomes.containsKey("k" + hours));
        }
        assertThat(command(2).getAppend().getJumpMillis()).isEqualTo(24 * hour);
        assertThat(command(2).getAppend().getJumpedToMillis())
                .isEqualTo(env.time().wallMillis() + 24 * hour);
    }

    @Test
    void aNewLeaderStatesAJumpFromBeforeItsServerStarted() {
        long day = Duration.ofDays(1).toMillis();
        ClusterClock clock = new ClusterClock(env.time());
        time = clock;
        long now = env.time().wallMillis() + day;
        clock.told(new ClusterTime(now, ClusterTime.Doubt.NONE, new ClusterTime.Followed(day, now + day, day)), 0);

        start(BatcherSettings.DEFAULTS).append(records(10, "k"));
        Await.until("stored", () -> outcomes.containsKey("k"));

        assertThat(command(0).getAppend().getJumpMillis()).isEqualTo(day);
        assertThat(command(0).getAppend().getJumpedToMillis()).isBetween(now - 9000, now - 1000);
    }

    @Test
    void blocksOfProducersKeepTheirOrderAndAreNotMerged() {
        GroupBatcher batcher = start(new BatcherSettings(1, 64 * KIB, 32 * KIB, 256 * KIB));
        log.hold();
        batcher.append(records(10, "first"));
        Await.until("busy", () -> log.heldCount() == 1);
        ProducerId producer = new ProducerId(1, 2);
        batcher.append(List.of(block(10, producer, 0, "p0"), block(10, producer, 1, "p1")));
        batcher.append(records(10, "plain"));
        batcher.append(List.of(block(10, producer, 2, "p2")));
        log.releaseAll();
        Await.until("all have outcomes", () -> outcomes.size() == 5);
        List<BlockAppend> blocks = command(1).getAppend().getBlocksList();
        assertThat(blocks.stream().map(GroupBatcherTest::keys).toList())
                .containsExactly(List.of("p0"), List.of("p1"), List.of("plain"), List.of("p2"));
        assertThat(offsets()).containsEntry("p0", 1L).containsEntry("p1", 2L).containsEntry("p2", 4L);
    }

    @Test
    void largeGatheringsAreCutIntoEntriesAndBlocks() {
        GroupBatcher batcher = start(new BatcherSettings(1, 10 * KIB, 4 * KIB, 256 * KIB));
        log.hold();
        batcher.append(records(10, "first"));
        Await.until("busy", () -> log.heldCount() == 1);
        List<PendingAppend> many = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            many.add(record(10, "k" + i, KIB));
        }
        batcher.append(many);
        log.releaseAll();
        Await.until("all have outcomes", () -> outcomes.size() == 31);
        for (int i = 1; i < log.proposed().size(); i++) {
            assertThat(log.proposed().get(i).length).isLessThanOrEqualTo(10 * KIB);
            command(i)
                    .getAppend()
                    .getBlocksList()
                    .forEach(b -> assertThat(b.getBlock().size()).isLessThanOrEqualTo(4 * KIB));
        }
        for (int i = 0; i < 30; i++) {
            assertThat(offsets()).containsEntry("k" + i, i + 1L);
        }
    }

    @Test
    void oneCallThatFillsManyEntriesKeepsToTheAllowedNumber() {
        GroupBatcher batcher = start(new BatcherSettings(2, 10 * KIB, 4 * KIB, 256 * KIB));
        log.hold();
        List<PendingAppend> many = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            many.add(record(10, "k" + i, KIB));
        }
        batcher.append(many);
        while (outcomes.size() < 60) {
            Await.until("an entry", () -> log.heldCount() > 0 || outcomes.size() == 60);
            if (log.heldCount() > 0) {
                log.releaseOne();
            }
        }
        assertThat(log.mostHeld()).isLessThanOrEqualTo(2);
        assertThat(log.proposed().size()).isGreaterThan(5);
    }

    @Test
    void aRecordLargerThanAnEntryGoesAlone() {
        GroupBatcher batcher = start(new BatcherSettings(1, 10 * KIB, 4 * KIB, 256 * KIB));
        log.hold();
        batcher.append(records(10, "first"));
        Await.until("busy", () -> log.heldCount() == 1);
        batcher.append(List.of(record(10, "small", 10), record(10, "huge", 100 * KIB), record(10, "last", 10)));
        log.releaseAll();
        Await.until("all have outcomes", () -> outcomes.size() == 4);
        assertThat(log.proposed()).hasSize(4);
        assertThat(offsets()).isEqualTo(Map.of("first", 0L, "small", 1L, "huge", 2L, "last", 3L));
    }

    @Test
    void refusesWhatDoesNotFitItsBudgetAndFreesItWithEachAnswer() {
        GroupBatcher batcher = start(new BatcherSettings(1, 10 * KIB, 4 * KIB, 20 * KIB));
        log.hold();
        batcher.append(List.of(record(10, "a", 9 * KIB)));
        Await.until("busy", () -> log.heldCount() == 1);
        batcher.append(List.of(record(10, "b", 9 * KIB), record(10, "c", 9 * KIB), record(10, "d", 1)));
        assertThat(refusal("c").code()).isEqualTo(ErrorCode.OVERLOADED);
        assertThat(refusal("d").code()).as("nothing overtakes what was refused").isEqualTo(ErrorCode.OVERLOADED);
        log.releaseAll();
        Await.until("b is stored", () -> outcomes.containsKey("b"));
        assertThat(batcher.pendingBytes()).isZero();
        batcher.append(List.of(record(10, "c2", 9 * KIB)));
        Await.until("there is room again", () -> outcomes.containsKey("c2"));
        assertThat(outcomes.get("c2")).isInstanceOf(AppendOutcome.Stored.class);
    }

    /** Each shard counts as a stream here. */
    @Test
    void aStreamThatKeepsTheBudgetFullLeavesRoomForAnother() {
        GroupBatcher batcher = start(new BatcherSettings(1, 10 * KIB, 4 * KIB, 64 * KIB));
        log.hold();
        for (int round = 0; round < 30; round++) {
            batcher.append(Collections.nCopies(1_000, record(10, "careless", 50)));
            assertThat(refusal("careless").code()).isEqualTo(ErrorCode.OVERLOADED);
            batcher.append(List.of(record(11, "ordinary" + round, KIB)));
            assertThat(batcher.pendingBytes()).isLessThanOrEqualTo(80 * KIB);
            Await.until("busy", () -> log.heldCount() == 1);
            log.releaseOne();
            Await.until("the next entry is proposed", () -> log.heldCount() == 1);
        }
        log.releaseAll();
        Await.until("all have outcomes", () -> outcomes.size() == 31);
        outcomes.remove("careless");
        assertThat(outcomes.values()).allMatch(AppendOutcome.Stored.class::isInstance);
        assertThat(pressures.warnings()).containsExactly(Pressure.WRITE_BUDGET.sentences());
    }

    @Test
    void aStreamThatIsAloneGetsTheWholeBudgetWithoutAWarning() {
        GroupBatcher batcher = start(new BatcherSettings(1, 10 * KIB, 4 * KIB, 64 * KIB));
        log.hold();

        batcher.append(Collections.nCopies(2_000, record(10, "fast", 50)));

        assertThat(refusal("fast").code()).isEqualTo(ErrorCode.OVERLOADED);
        assertThat(batcher.pendingBytes()).isGreaterThan(63 * KIB);
        assertThat(pressures.warnings()).isEmpty();
    }

    @Test
    void transactionsThatFillAShardStopNeitherItsOtherWritersNorOtherShards() {
        GroupState state = new GroupState();
        var unused = state.apply(Commands.open(10, 11), 1, new Changes());
        log = new FakeLog(
                Samples.GROUP, new NodeId("n1"), entry -> state.apply(PartitionRig.parse(entry), 2, new Changes()));
        GroupBatcher batcher = start(BatcherSettings.DEFAULTS);
        for (int number = 1; number <= ShardTransactions.MAX_OPEN + 1; number++) {
            batcher.append(List.of(inTransaction(10, number, "t" + number)));
        }
        batcher.append(records(10, "plain"));
        batcher.append(List.of(inTransaction(10, 1, "open"), inTransaction(11, 5_000, "elsewhere")));

        Await.until("all have outcomes", () -> outcomes.size() == ShardTransactions.MAX_OPEN + 4);
        assertThat(refusal("t" + (ShardTransactions.MAX_OPEN + 1)).code()).isEqualTo(ErrorCode.OVERLOADED);
        assertThat(List.of("plain", "open", "elsewhere"))
                .allMatch(key -> outcomes.get(key) instanceof AppendOutcome.Stored);
        assertThat(pressures.count(Pressure.OPEN_TRANSACTIONS)).isOne();
    }

    private PendingAppend inTransaction(long shardUid, long number, String key) {
        EncodedBlock block = new EncodedBlock(shardUid, ProducerId.NONE, 0, ByteBuffer.wrap(Samples.block(key)));
        return new PendingAppend.OfBlock(
                block.in(new TransactionId(number, number, 0)), outcome -> outcomes.put(key, outcome));
    }

    @Test
    void anUnknownOutcomeStaysUnknown() {
        GroupBatcher batcher = start(new BatcherSettings(1, 10 * KIB, 4 * KIB, 20 * KIB));
        log.hold();
        batcher.append(records(10, "a"));
        Await.until("busy", () -> log.heldCount() == 1);
        log.failHeld(ErrorCode.OUTCOME_UNKNOWN);
        Await.until("outcome", () -> outcomes.containsKey("a"));
        assertThat(refusal("a").code()).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
    }

    @Test
    void aRefusalForWantOfLeadershipNamesTheLeader() {
        GroupBatcher batcher = start(BatcherSettings.DEFAULTS);
        log.refuse(new MillraceException(ErrorCode.NOT_LEADER, "somebody else"));
        batcher.append(records(10, "a"));
        Await.until("outcome", () -> outcomes.containsKey("a"));
        assertThat(refusal("a").code()).isEqualTo(ErrorCode.NOT_LEADER);
        assertThat(refusal("a").leaderEndpoint()).contains("leader:1");
    }

    @Test
    void closingRefusesWhatWaitsButAnswersWhatIsInFlight() {
        GroupBatcher batcher = start(new BatcherSettings(1, 10 * KIB, 4 * KIB, 20 * KIB));
        log.hold();
        batcher.append(records(10, "a"));
        Await.until("busy", () -> log.heldCount() == 1);
        batcher.append(records(10, "b"));
        batcher.close();
        Await.until("b is refused", () -> outcomes.containsKey("b"));
        assertThat(refusal("b").code()).isEqualTo(ErrorCode.NOT_LEADER);
        batcher.append(records(10, "c"));
        assertThat(refusal("c").code()).isEqualTo(ErrorCode.NOT_LEADER);
        log.releaseAll();
        Await.until("a is answered", () -> outcomes.containsKey("a"));
        assertThat(outcomes.get("a")).isInstanceOf(AppendOutcome.Stored.class);
        assertThat(log.proposed()).hasSize(1);
    }

    @Test
    void anAppendThatLingersGoesWhenThatIsOver() {
        linger = Duration.ofMillis(10);
        GroupBatcher batcher = start(BatcherSettings.DEFAULTS);
        log.hold();
        batcher.append(records(10, "a"));
        Await.until("busy", () -> log.heldCount() == 1);
        batcher.append(records(10, "b"));
        batcher.append(records(10, "c"));
        log.releaseAll();
        env.advance(Duration.ofMillis(10));
        Await.until("b and c have shared an entry", () -> outcomes.containsKey("c"));
        batcher.append(records(10, "d"));
        env.advance(Duration.ofMillis(10));
        Await.until("d is stored", () -> outcomes.containsKey("d"));
        assertThat(log.proposed()).hasSize(3);
    }

    private GroupBatcher start(BatcherSettings settings) {
        replica.apply(Samples.open(Samples.shard(0, 2, Samples.GROUP), Samples.shard(1, 2, Samples.GROUP)));
        MillraceException notLeader =
                new MillraceException(ErrorCode.NOT_LEADER, "not here").withLeaderEndpoint("leader:1");
        GroupBatcher batcher = new GroupBatcher(
                log,
                settings,
                time,
                () -> linger,
                () -> new ClusterInfo("cluster", "", 1, FeatureLevels.KNOWN),
                ShardCiphers.NONE,
                Runnable::run,
                () -> notLeader,
                new TrafficMetrics(new CollectorRegistry()),
                shardUid -> shardUid,
                pressures);
        Thread thread = new Thread(batcher::run, "batcher-under-test");
        thread.setDaemon(true);
        thread.start();
        batchers.add(batcher);
        return batcher;
    }

    private List<PendingAppend> records(long shardUid, String... keys) {
        List<PendingAppend> appends = new ArrayList<>();
        for (String key : keys) {
            appends.add(record(shardUid, key, 3));
        }
        return appends;
    }

    private PendingAppend record(long shardUid, String key, int bytes) {
        byte[] utf8 = key.getBytes(StandardCharsets.UTF_8);
        PlainRecord record = new PlainRecord(utf8, null, ByteBuffer.allocate(bytes));
        return new PendingAppend.OfRecord(shardUid, record, outcome -> outcomes.put(key, outcome));
    }

    private PendingAppend block(long shardUid, ProducerId producer, long sequence, String key) {
        EncodedBlock block = new EncodedBlock(shardUid, producer, sequence, ByteBuffer.wrap(Samples.block(key)));
        return new PendingAppend.OfBlock(block, outcome -> outcomes.put(key, outcome));
    }

    private MillraceException refusal(String key) {
        return ((AppendOutcome.Refused) outcomes.get(key)).toException();
    }

    private Map<String, Long> offsets() {
        Map<String, Long> offsets = new ConcurrentHashMap<>();
        outcomes.forEach((key, outcome) ->
                offsets.put(key, ((AppendOutcome.Stored) outcome).first().offset()));
        return offsets;
    }

    private GroupCommand command(int index) {
        try {
            return GroupCommand.parseFrom(log.proposed().get(index));
        } catch (com.google.protobuf.InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    private static List<String> keys(BlockAppend block) {
        List<String> keys = new ArrayList<>();
        for (StoredRecord record : Block.read(block.getBlock().toByteArray())) {
            keys.add(record.partitionKey());
        }
        return keys;
    }
}
