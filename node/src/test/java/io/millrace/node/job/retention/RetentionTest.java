package io.millrace.node.job.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.clock.ClockRule;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.collection.NumberedMap;
import io.millrace.common.env.ClusterEnvironment;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Limits;
import io.millrace.common.limits.ShardCapacity;
import io.millrace.common.log.Leadership;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.Partitioning;
import io.millrace.common.metadata.RetentionGrace;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamCapacity;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.metadata.TopicRecords;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.catalog.StreamCatalog;
import io.millrace.node.fake.FakeCluster;
import io.millrace.node.fake.LateNews;
import io.millrace.node.fake.ManualEnvironment;
import io.millrace.node.fake.MemoryReplica;
import io.millrace.node.fake.Samples;
import io.millrace.node.iterator.IteratorTokens;
import io.millrace.node.job.JobRunner;
import io.millrace.node.load.LoadMeters;
import io.millrace.node.metrics.TrafficMetrics;
import io.millrace.node.peer.Peers;
import io.millrace.node.peer.Tips;
import io.millrace.node.reader.RemoteBlocks;
import io.millrace.node.reader.ShardPositions;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.throttle.DiskGuard;
import io.millrace.node.throttle.DiskWatermarks;
import io.millrace.node.throttle.ReplicaDisk;
import io.millrace.node.throttle.Throttles;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.internal.v1.ExchangeHoldsResponse;
import io.millrace.proto.internal.v1.HeldRecords;
import io.millrace.proto.internal.v1.HolderPositions;
import io.millrace.proto.internal.v1.ShardHold;
import io.millrace.proto.storage.v1.Append;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.FormerLimits;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.pcollections.TreePMap;

class RetentionTest {

    private static final ShardInfo LOW = Samples.shard(0, 2, Samples.GROUP);
    private static final ShardInfo HIGH = Samples.shard(1, 2, Samples.GROUP);
    private static final Duration DAY = Duration.ofHours(24);

    private final ManualEnvironment env = new ManualEnvironment();
    private final ClusterEnvironment clusterEnv = ClusterEnvironment.of(env);
    private final NodeId self = new NodeId("n1");
    private final FakeCluster cluster = new FakeCluster(self);
    private final MemoryReplica replica = new MemoryReplica(Samples.GROUP, self);
    private final List<Long> drained = new ArrayList<>();
    private final List<OrphanShards.Orphan> orphans = new ArrayList<>();
    private final LateNews news = new LateNews(cluster);
    private final CollectorRegistry registry = new CollectorRegistry();
    private final JobRunner jobs = new JobRunner(env);
    private final DiskGuard disks = new DiskGuard(
            () -> DiskWatermarks.DEFAULTS, group -> List.of(new ReplicaDisk(self, 0.8, 0)), env.random("disks"));
    private HoldSource holds = HoldSource.NONE;
    private final ReaderHolds readers = new ReaderHolds(
            self,
            Duration.ofSeconds(5),
            request -> holds.exchange(request),
            new ShardPositions(RemoteBlocks.NONE),
            disks,
            registry);
    private final RetentionTask task = new RetentionTask(
            context(),
            new ShardPositions(RemoteBlocks.NONE),
            news,
            report -> {
                drained.addAll(report.drained());
                orphans.addAll(report.orphans());
            },
            readers,
            jobs);

    @BeforeEach
    void shardsAreOpen() {
        clusterEnv.time().set(now());
        cluster.replica(replica);
        cluster.learn(
                Samples.cluster(),
                MetadataRecords.group(Samples.GROUP, List.of(self)),
                Samples.stream(StreamStatus.ACTIVE),
                Samples.record(LOW),
                Samples.record(HIGH));
        replica.apply(Samples.open(LOW, HIGH));
    }

    @Test
    void forgetsWhatIsOlderThanTheRetentionInOneEntry() {
        append(LOW);
        append(HIGH);
        env.advance(Duration.ofHours(1));
        append(LOW);
        env.advance(DAY.minusHours(1));
        task.run();
        assertThat(trims())
                .as("what is exactly as old as the retention is kept")
                .isZero();
        env.advance(Duration.ofMillis(1));
        task.run();
        assertThat(view(LOW).offsets().first()).isEqualTo(1);
        assertThat(view(HIGH).offsets().first()).isEqualTo(1);
        assertThat(trims()).as("one entry for all shards").isEqualTo(1);
        env.advance(Duration.ofMinutes(59));
        task.run();
        assertThat(view(LOW).offsets().first()).isEqualTo(1);
        env.advance(Duration.ofMinutes(1));
        task.run();
        assertThat(view(LOW).offsets().first()).isEqualTo(2);
    }

    @Test
    void nothingIsForgottenWhileTheTimeIsDoubtedOrUnknown() {
        append(LOW);
        env.advance(DAY.plusMillis(1));
        clusterEnv.time().set(ClusterTime.UNKNOWN);
        task.run();
        clusterEnv
                .time()
                .set(new ClusterTime(
                        now().millis(), new ClusterTime.Doubt(now().millis(), -1_000_000), ClusterTime.Followed.NONE));
        task.run();
        assertThat(view(LOW).offsets().first()).isZero();
        clusterEnv.time().set(now());
        task.run();
        assertThat(view(LOW).offsets().first()).isEqualTo(1);
    }

    @Test
    void whatAJumpAloneExpiresIsKeptForADay() {
        append(LOW);
        env.advance(Duration.ofHours(1));
        long jumped = now().millis() + 30 * DAY.toMillis();
        clusterEnv
                .time()
                .set(new ClusterTime(
                        jumped,
                        ClusterTime.Doubt.NONE,
                        new ClusterTime.Followed(30 * DAY.toMillis(), jumped + DAY.toMillis())));
        env.advance(DAY.minusHours(1));
        task.run();
        assertThat(view(LOW).offsets().first()).isZero();
        env.advance(Duration.ofHours(1));
        task.run();
        assertThat(view(LOW).offsets().first()).isEqualTo(1);
    }

    @Test
    void timesThatLieAheadAreCorrected() {
        appendAt(LOW, now().millis() + 400 * DAY.toMillis());
        append(HIGH);
        task.run();
        task.run();
        assertThat(replica.log().proposed()).hasSize(1);
        assertThat(view(LOW).lastArrivalMillis()).isEqualTo(now().millis());
    }

    private ClusterTime now() {
        return ClusterTime.of(env.time().wallMillis());
    }

    @Test
    void nothingIsForgottenByARetentionThatWasProlongedMeanwhile() {
        append(LOW);
        env.advance(DAY.plusMillis(1));
        news.await(() -> cluster.learn(retention(DAY.multipliedBy(2))));
        task.run();
        assertThat(view(LOW).offsets().first()).isZero();
    }

    @Test
    void nothingIsForgottenWhileNoControllerConfirmsTheRetention() {
        append(LOW);
        env.advance(DAY.plusMillis(1));
        news.loseControllers();
        assertThatThrownBy(task::run).hasMessageContaining("No controller");
        assertThat(view(LOW).offsets().first()).isZero();
    }

    private static MetadataRecord retention(Duration retention) {
        return MetadataRecords.stream(new StreamInfo(
                Samples.STREAM_UID,
                Samples.STREAM,
                StreamStatus.ACTIVE,
                retention,
                0,
                1024,
                NumberedMap.empty(),
                TreePMap.empty(),
                10,
                TreePMap.empty(),
                TreePMap.from(Map.of()),
                StreamCapacity.in(StreamMode.PROVISIONED),
                StreamOptions.NONE));
    }

    @Test
    void aDamagedBlockStopsTheTrimmingOfItsShardOnly() {
        append(LOW);
        append(LOW);
        append(HIGH);
        replica.damage(1);
        env.advance(DAY.plusMillis(1));
        task.run();
        assertThat(view(LOW).offsets().first()).isZero();
        assertThat(view(HIGH).offsets().first()).isEqualTo(1);
        for (int run = 0; run < 2; run++) {
            env.advance(Duration.ofSeconds(30));
            task.run();
        }
        assertThat(jobs.stalls()).singleElement().asString().startsWith("The retention of " + LOW.id());
        env.advance(Duration.ofSeconds(5));
        replica.repair(LOW.uid(), 0, 1, new byte[0]);
        task.run();
        assertThat(jobs.stalls()).isEmpty();
        assertThat(view(LOW).offsets().first()).isEqualTo(2);
    }

    @Test
    void looksAtTheDiskOnlyWhenSomethingMayHaveExpired() {
        append(LOW);
        task.run();
        int reads = replica.reads();
        for (int hour = 0; hour < 23; hour++) {
            env.advance(Duration.ofHours(1));
            task.run();
        }
        assertThat(replica.reads()).isEqualTo(reads);
        env.advance(Duration.ofHours(2));
        task.run();
        assertThat(view(LOW).offsets().first()).isEqualTo(1);
    }

    @Test
    void aShorterRetentionTakesEffectAtTheNextRun() {
        append(LOW);
        env.advance(Duration.ofMinutes(10));
        task.run();
        assertThat(view(LOW).offsets().first()).isZero();
        cluster.learn(retention(Duration.ofMinutes(5)));
        task.run();
        assertThat(view(LOW).offsets().first()).isEqualTo(1);
    }

    @Test
    void formerLimitsApplyUntilTheirGracePeriodEnds() {
        append(LOW);
        append(LOW);
        env.advance(Duration.ofMinutes(10));
        FormerLimits former = RetentionGrace.configured(stream()).toBuilder()
                .setUntilMillis(now().millis() + 1000)
                .build();
        cluster.learn(MetadataRecords.stream(
                MetadataRecords.state(stream()).setRetentionMillis(60_000).addFormerLimits(former)));

        task.run();
        assertThat(trims()).isZero();

        env.advance(Duration.ofSeconds(1));
        task.run();
        assertThat(view(LOW).offsets().first()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 60})
    void aJumpAheadDoesNotEndAGracePeriod(int jumpMinutes) {
        append(LOW);
        env.advance(Duration.ofHours(2));
        long jump = Duration.ofMinutes(jumpMinutes).toMillis();
        shorten(now().millis() + 90_000);
        clusterEnv.time().set(ClockRule.jumped(now(), jump));

        env.advance(Duration.ofSeconds(89));
        task.run();
        assertThat(trims()).isZero();

        env.advance(Duration.ofSeconds(1));
        task.run();
        assertThat(trims()).isOne();
    }

    @Test
    void aGracePeriodThatBeginsAfterAJumpLastsNoLonger() {
        append(LOW);
        env.advance(Duration.ofHours(2));
        ClusterTime jumped = ClockRule.jumped(now(), DAY.toMillis());
        clusterEnv.time().set(jumped);
        shorten(jumped.millis() + 300_000);

        env.advance(Duration.ofMinutes(5));
        task.run();

        assertThat(trims()).isOne();
    }

    private void shorten(long graceEndMillis) {
        cluster.learn(MetadataRecords.stream(MetadataRecords.state(stream())
                .setRetentionMillis(60_000)
                .addFormerLimits(RetentionGrace.configured(stream()).toBuilder().setUntilMillis(graceEndMillis))));
    }

    @Test
    void aRecordOutlastsTheReportsFromBeforeItCouldBecomeADeadLetter() {
        cluster.learn(MetadataRecords.definition(DefinitionState.newBuilder()
                .setKind("queue")
                .setName("q")
                .setStreamName(Samples.STREAM)
                .setSpec(QueueSpec.newBuilder().setMaxReceiveCount(1).build().toByteString())
                .build()));
        holds = request -> CompletableFuture.completedFuture(ExchangeHoldsResponse.getDefaultInstance());
        append(LOW);

        // The queue's last report, which still counts, is from just before the record expired.
        env.advance(DAY.plusSeconds(59));
        task.run();
        assertThat(trims()).isZero();

        // The answer is that old by the time that this node uses it.
        holds = request -> {
            env.advance(Duration.ofHours(1));
            return CompletableFuture.completedFuture(ExchangeHoldsResponse.getDefaultInstance());
        };
        task.run();
        assertThat(trims()).isZero();

        task.run();
        assertThat(trims()).isOne();
    }

    private StreamInfo stream() {
        return cluster.image().stream(Samples.STREAM_UID).orElseThrow();
    }

    @Test
    void recordsStayFromTheOffsetOrTheTimeThatAHolderNeeds() {
        for (int i = 0; i < 3; i++) {
            append(LOW);
            append(HIGH);
            env.advance(Duration.ofHours(1));
        }
        hold(at(LOW).setFromOffset(1), at(HIGH).setFromMillis(now().millis() - 3_600_000));
        env.advance(DAY);

        task.run();
        assertThat(view(LOW).offsets().first()).isEqualTo(1);
        assertThat(view(HIGH).offsets().first()).isEqualTo(2);
        assertThat(heldRecords()).isEqualTo(3);
        assertThat(disks.refusal(stream(), Samples.GROUP)).isPresent();

        hold(at(LOW).setFromOffset(3));
        task.run();
        assertThat(view(LOW).offsets().first()).isEqualTo(3);
        assertThat(heldRecords()).isNull();
        assertThat(disks.refusal(stream(), Samples.GROUP)).isEmpty();
    }

    @Test
    void nothingOfAStreamWithHoldersIsForgottenWhileTheirPositionsAreUnknown() {
        append(LOW);
        env.advance(DAY.plusMillis(1));
        hold();
        holds = HoldSource.NONE;

        assertThatThrownBy(task::run).hasMessageContaining("positions of deliveries");
        assertThat(view(LOW).offsets().first()).isZero();
    }

    @Test
    void anEmptyClosedShardStaysUntilItsHoldersHaveFinishedIt() {
        long closed = env.time().wallMillis();
        ShardInfo child = Samples.child(2, HashKeyRange.ALL, LOW, HIGH);
        replica.apply(Samples.reshard(List.of(LOW, HIGH), List.of(child)));
        cluster.learn(Samples.record(LOW.closed(closed)), Samples.record(HIGH.closed(closed)), Samples.record(child));
        hold(at(LOW));
        env.advance(DAY.plusMillis(1));

        task.run();

        assertThat(drained).containsExactly(HIGH.uid());
    }

    @Test
    void anEmptyShardStaysBetweenAParentThatAQueueHoldsAndItsChild() {
        long closed = env.time().wallMillis();
        ShardInfo between = Samples.child(2, HashKeyRange.ALL, LOW, HIGH);
        ShardInfo last = Samples.child(3, HashKeyRange.ALL, between);
        append(LOW);
        replica.apply(Samples.reshard(List.of(LOW, HIGH), List.of(between)));
        replica.apply(Samples.reshard(List.of(between), List.of(last)));
        cluster.learn(
                Samples.record(LOW.closed(closed)),
                Samples.record(HIGH.closed(closed)),
                Samples.record(between.closed(closed)),
                Samples.record(last),
                MetadataRecords.definition(DefinitionState.newBuilder()
                        .setKind("queue")
                        .setName("q")
                        .setStreamName(Samples.STREAM)
                        .build()));
        holds = request -> CompletableFuture.completedFuture(ExchangeHoldsResponse.newBuilder()
                .addHolders(HolderPositions.newBuilder()
                        .setHolder("function.f")
                        .setThroughQueue(true)
                        .addShards(at(LOW))
                        .addShards(at(between)))
                .build());
        env.advance(DAY.plusMillis(1));

        task.run();
        assertThat(view(LOW).offsets().retained()).isOne();
        assertThat(drained).containsExactly(HIGH.uid());

        drained.clear();
        cluster.learn(
                MetadataRecords.shardGone(Samples.STREAM_UID, LOW.id()),
                MetadataRecords.shardGone(Samples.STREAM_UID, HIGH.id()));
        task.run();
        assertThat(drained).containsExactly(between.uid());
    }

    @Test
    void writesAreRejectedForWhatAnotherNodeHoldsOnItsDisk() {
        hold();
        for (boolean onDisk : List.of(false, true)) {
            holds = request -> CompletableFuture.completedFuture(ExchangeHoldsResponse.newBuilder()
                    .addHeldElsewhere(HeldRecords.newBuilder()
                            .setStreamUid(Samples.STREAM_UID)
                            .setHolder("delivery.d")
                            .setOnDisk(onDisk))
                    .build());
            task.run();
            assertThat(disks.refusal(stream(), Samples.GROUP).isPresent()).isEqualTo(onDisk);
        }
    }

    @Test
    void theCleanerLearnsOfAWholeShardBeingHeldUntilAllItsHoldersAreKnown() {
        assertThat(readers.lastKnown(cluster.image(), stream(), view(LOW))).isEmpty();
        hold(at(LOW).setFromOffset(7));
        assertThat(readers.lastKnown(cluster.image(), stream(), view(LOW)))
                .containsExactly(ShardHold.getDefaultInstance());

        task.run();
        assertThat(readers.lastKnown(cluster.image(), stream(), view(LOW)))
                .containsExactly(at(LOW).setFromOffset(7).build());

        cluster.learn(
                MetadataRecords.definition(cluster.image().definitions().find("delivery", "d").orElseThrow().toBuilder()
                        .setId("namesake")
                        .build()));
        assertThat(readers.lastKnown(cluster.image(), stream(), view(LOW)))
                .containsExactly(ShardHold.getDefaultInstance());
    }

    @Test
    void onlyAStandaloneQueueItselfTrimsItsShard() {
        cluster.learn(MetadataRecords.definition(DefinitionState.newBuilder()
                .setKind("queue")
                .setName("q")
                .setStreamName(Samples.STREAM)
                .setOwnsStream(true)
                .build()));
        append(LOW);
        env.advance(DAY.plusMillis(1));
        task.run();
        assertThat(view(LOW).offsets().first()).isZero();

        cluster.learn(MetadataRecords.cluster(
                new ClusterInfo("cluster", "00".repeat(32), 1000, FeatureLevels.HELD_QUEUES - 1)));
        task.run();
        assertThat(view(LOW).offsets().first()).isEqualTo(1);
    }

    @Test
    void aQueueThatHasNotReportedKeepsAllRecordsWithoutRejectingWrites() {
        cluster.learn(MetadataRecords.definition(DefinitionState.newBuilder()
                .setKind("queue")
                .setName("q")
                .setStreamName(Samples.STREAM)
                .build()));
        holds = request -> CompletableFuture.completedFuture(ExchangeHoldsResponse.newBuilder()
                .addHolders(HolderPositions.newBuilder()
                        .setHolder("dead-letters.q")
                        .setPresumed(true)
                        .addShards(at(LOW)))
                .build());
        append(LOW);
        env.advance(DAY.plusMillis(1));

        task.run();

        assertThat(view(LOW).offsets().first()).isZero();
        assertThat(disks.refusal(stream(), Samples.GROUP)).isEmpty();
    }

    private void hold(ShardHold.Builder... shards) {
        cluster.learn(MetadataRecords.definition(DefinitionState.newBuilder()
                .setKind("delivery")
                .setName("d")
                .setStreamName(Samples.STREAM)
                .build()));
        HolderPositions.Builder positions = HolderPositions.newBuilder().setHolder("delivery.d");
        List.of(shards).forEach(positions::addShards);
        holds = request -> CompletableFuture.completedFuture(
                ExchangeHoldsResponse.newBuilder().addHolders(positions).build());
    }

    private static ShardHold.Builder at(ShardInfo shard) {
        return ShardHold.newBuilder().setShardUid(shard.uid());
    }

    private Double heldRecords() {
        return registry.getSampleValue(
                "millrace_held_records", new String[] {"stream", "holder"}, new String[] {Samples.STREAM, "delivery.d"
                });
    }

    @Test
    void onlyLeadersTrim() {
        append(LOW);
        env.advance(DAY.plusHours(1));
        replica.log().leadership(new Leadership(2, null, false));
        task.run();
        assertThat(replica.log().proposed()).isEmpty();
    }

    @Test
    void aClosedShardIsReportedWhenItsRetentionIsOver() {
        append(LOW);
        env.advance(Duration.ofHours(1));
        long closed = env.time().wallMillis();
        ShardInfo child = Samples.child(2, HashKeyRange.ALL, LOW, HIGH);
        replica.apply(Samples.reshard(List.of(LOW, HIGH), List.of(child)));
        cluster.learn(Samples.record(LOW.closed(closed)), Samples.record(HIGH.closed(closed)), Samples.record(child));
        env.advance(DAY);
        task.run();
        task.run();
        assertThat(view(LOW).offsets().first()).isEqualTo(1);
        assertThat(drained)
                .as("the empty one stays too: readers follow lineage through it")
                .isEmpty();
        env.advance(Duration.ofMillis(1));
        task.run();
        assertThat(drained).containsExactly(LOW.uid(), HIGH.uid());
    }

    @Test
    void aShardThatNobodyNamesIsReportedUnlessItIsYoungerThanTheMetadata() {
        ShardInfo late = Samples.shard(5, 8, Samples.GROUP);
        replica.apply(Samples.open(late));
        task.run();
        assertThat(orphans).containsExactly(new OrphanShards.Orphan(late.uid(), Samples.STREAM_UID, Samples.GROUP));
        orphans.clear();
        cluster.learn(Samples.cluster(late.uid()));
        task.run();
        assertThat(orphans).as("the metadata has not given out its number yet").isEmpty();
    }

    private void append(ShardInfo shard) {
        appendAt(shard, env.time().wallMillis());
    }

    private void appendAt(ShardInfo shard, long now) {
        byte[] block = Samples.block("k");
        BlockHeader.stampArrival(block, now);
        replica.apply(GroupCommand.newBuilder()
                .setAppend(Append.newBuilder()
                        .setArrivalMillis(now)
                        .addBlocks(BlockAppend.newBuilder()
                                .setShardUid(shard.uid())
                                .setBlock(ByteString.copyFrom(block))))
                .build());
    }

    private ShardView view(ShardInfo shard) {
        return replica.shard(shard.uid()).orElseThrow();
    }

    private int trims() {
        return (int)
                replica.log().proposed().stream().filter(RetentionTest::isTrim).count();
    }

    private static boolean isTrim(byte[] command) {
        try {
            return GroupCommand.parseFrom(command).hasTrimShards();
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void aCompactedTopicIsReportedUntilItsCleaningIsConfirmed() {
        TopicInfo compacted = new TopicInfo(Partitioning.FIXED, true, Map.of("cleanup.policy", "compact"));
        append(LOW);
        List<Double> reported = new ArrayList<>();
        for (boolean confirmed : List.of(false, true)) {
            cluster.learn(TopicRecords.topic(Samples.STREAM_UID, compacted.withCleaningConfirmed(confirmed)));
            task.run();
            reported.add(registry.getSampleValue(
                    "millrace_compacted_topic_records", new String[] {"stream"}, new String[] {Samples.STREAM}));
        }
        assertThat(reported).containsExactly(1.0, null);
    }

    private ServingContext context() {
        Peers nobody = new Peers(
                endpoint -> {
                    throw new AssertionError("nobody is called");
                },
                Duration.ZERO);
        return new ServingContext(
                clusterEnv,
                cluster,
                new StreamCatalog(cluster),
                nobody,
                new Tips(cluster, nobody, env.timers(), Runnable::run),
                new IteratorTokens(() -> new byte[1], env.time()),
                new Throttles(() -> Limits.UNLIMITED, env),
                new TrafficMetrics(registry),
                new LoadMeters(() -> ShardCapacity.of(Limits.UNLIMITED), env));
    }
}
