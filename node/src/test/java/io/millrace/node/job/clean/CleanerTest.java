package io.millrace.node.job.clean;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordBatch;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.RunningBackups;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.record.BatchBlocks;
import io.millrace.common.record.KplAggregates;
import io.millrace.node.fake.Samples;
import io.millrace.node.replica.Commands;
import io.millrace.proto.internal.v1.ShardHold;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.BackupPhase;
import io.millrace.proto.storage.v1.FormerLimits;
import io.millrace.proto.storage.v1.GroupCommand;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class CleanerTest {

    private static final Duration SECOND = Duration.ofSeconds(1);

    private CleanedWorld world;

    @BeforeEach
    void open(@TempDir Path directory) {
        world = new CleanedWorld(directory, Map.of(), 1 << 20);
    }

    @AfterEach
    void close() {
        world.close();
    }

    @Test
    void aPartitionWaitsUntilEnoughOfItIsDirtyOrTheMaximumLagHasPassed() {
        world.configure(Map.of("min.cleanable.dirty.ratio", "0.5", "max.compaction.lag.ms", "60000"), true);
        world.append("a=1", "big=" + "x".repeat(1000));
        world.clean(SECOND);
        world.append("a=2");
        world.clean(Duration.ofSeconds(60));
        assertThat(world.texts()).contains("a=1");

        world.clean(SECOND);
        assertThat(world.texts()).doesNotContain("a=1").contains("a=2");
    }

    @Test
    void recordsAreLeftAloneForTenMinutesUnlessTheyFillASegment() {
        world.configure(Map.of("segment.ms", "604800000", "segment.bytes", "5000"), true);
        world.append("a=1", "a=2");
        world.clean(Duration.ofMinutes(10));
        assertThat(world.texts()).containsExactly("a=1", "a=2");
        world.clean(SECOND);
        assertThat(world.texts()).containsExactly("a=2");

        world.append("a=" + "x".repeat(5000), "a=4");
        world.clean(Duration.ofSeconds(16));
        assertThat(world.texts()).containsExactly("a=4");
    }

    @Test
    void compactionThatWasJustTurnedOnWaitsForTheGracePeriod() {
        world.configure(Map.of(), true);
        StreamInfo stream = world.view.image().stream(Samples.STREAM_UID).orElseThrow();
        world.view.learn(MetadataRecords.stream(MetadataRecords.state(stream)
                .addFormerLimits(FormerLimits.newBuilder()
                        .setCompactionLagMillis(Long.MAX_VALUE)
                        .setUntilMillis(world.now() + 300_000))));
        world.append("a=1", "a=2");
        world.clean(Duration.ofMinutes(4));
        assertThat(world.texts()).containsExactly("a=1", "a=2");

        world.clean(Duration.ofMinutes(1));
        assertThat(world.texts()).containsExactly("a=2");
    }

    @Test
    void aTombstoneIsKeptForItsRetentionAfterItsFirstPass() {
        world.configure(Map.of("delete.retention.ms", "60000"), true);
        world.append("a=1", "a", "b=");
        world.clean(Duration.ofHours(1));
        world.clean(Duration.ofSeconds(59));
        assertThat(world.texts()).containsExactly("a", "b=");

        world.clean(SECOND);
        assertThat(world.texts()).containsExactly("b=");
    }

    @Test
    void aTombstoneStaysUntilItsHoldersHaveReadIt() {
        world.configure(Map.of("delete.retention.ms", "0"), true);
        world.append("a=1", "b=1");
        world.addShard();
        world.append("a", "c=1");
        holdLastShard(ShardHold.newBuilder());
        world.clean(SECOND);
        world.clean(SECOND);
        world.append("b", "d=1");
        world.clean(SECOND);
        world.clean(SECOND);
        assertThat(world.texts()).containsExactly("a", "c=1", "b", "d=1");

        holdLastShard(ShardHold.newBuilder().setFromOffset(2));
        world.clean(SECOND);
        assertThat(world.texts()).containsExactly("c=1", "b", "d=1");

        holdLastShard(ShardHold.newBuilder().setFromMillis(world.now()));
        world.clean(SECOND);
        assertThat(world.texts()).containsExactly("c=1", "d=1");
    }

    private void holdLastShard(ShardHold.Builder hold) {
        world.holds.put(world.lastUid(), List.of(hold.build()));
    }

    @Test
    void anAggregateStaysAndKeepsLaterTombstones() {
        world.configure(Map.of("delete.retention.ms", "0"), true);
        byte[] message = {0x0a, 1, 'b'};
        byte[] aggregate = ByteBuffer.allocate(23)
                .putInt(KplAggregates.MAGIC)
                .put(message)
                .put(MessageDigests.md5().digest(message))
                .array();
        String text = "a=" + new String(aggregate, StandardCharsets.ISO_8859_1);
        world.append("c", "a=1", text, "b", "last=1");
        world.clean(SECOND);
        world.clean(SECOND);
        assertThat(world.texts()).containsExactly("a=1", text, "b", "last=1");
    }

    @Test
    void tombstonesStayWhileAnotherPartitionHasAnAncestor() {
        world.configure(Map.of("delete.retention.ms", "0"), false);
        ShardInfo parent = Samples.shard(7, 8, CleanedWorld.GROUP);
        world.view.learn(Samples.record(parent), Samples.record(Samples.child(0, HashKeyRange.ALL, parent)));
        world.append("a=1", "a", "b=1");
        world.clean(SECOND);
        world.clean(SECOND);
        assertThat(world.texts()).containsExactly("a", "b=1");
    }

    @Test
    void hiddenRecordsSupersedeNothingAndLostOnesStayLost() {
        world.append("a=1");
        world.appendAborted("a=aborted");
        world.append("b=lost");
        world.append("c=1", "c=2");

        GroupCommand.Builder skip = GroupCommand.newBuilder();
        skip.getSkipRecordsBuilder()
                .addRangesBuilder()
                .setShardUid(world.lastUid())
                .setFromOffset(2)
                .setToOffset(3)
                .setArrivalMillis(world.now());
        world.commit(skip.build());
        world.clean(SECOND);

        assertThat(world.texts()).containsExactly("a=1", "c=2");
        assertThat(world.blocks(0))
                .extracting(block -> block.header().isGap())
                .containsExactly(false, true, false, true, false);
    }

    @Test
    void aBlockThatWasTrimmedInPartLosesItsExpiredRecords() {
        world.append("a=1", "b=1", "c=1", "b=2");
        world.commit(Commands.trim(world.lastUid(), 1));
        world.clean(SECOND);
        assertThat(world.texts()).containsExactly("c=1", "b=2");
    }

    @ParameterizedTest
    @EnumSource
    void survivorsAreMergedWithTheirCodec(BatchCompression codec) {
        for (int i = 0; i < 20; i++) {
            BatchBuilder batch = new BatchBuilder(64, false);
            batch.add(new BatchRecord(
                    CleanedWorld.bytes("key-" + i / 2),
                    CleanedWorld.bytes("value ".repeat(100)),
                    RecordHeaders.NONE,
                    i));
            world.append(BatchBlocks.of(batch, codec, 0));
        }
        world.clean(SECOND);

        assertThat(world.blocks(0)).hasSize(2);
        RecordBatch merged =
                BatchBlocks.batchOf(ByteBuffer.wrap(world.blocks(0).get(1).bytes()));
        assertThat(merged.compression()).isEqualTo(codec);
        assertThat(merged.count()).isEqualTo(10);
    }

    @Test
    void aPassThatKeepsFailingIsReportedAndRetried() {
        world.append("a=1", "a=2");
        world.beforeLog = command -> {
            throw new MillraceException(ErrorCode.OVERLOADED, "The log is busy.");
        };
        world.clean(SECOND);
        assertThat(world.cleaner.stalls()).isEmpty();
        world.clean(Duration.ofSeconds(5));
        assertThat(world.cleaner.stalls())
                .containsExactly(Map.entry(Samples.STREAM_UID, "Partition 0: The log is busy."));
        assertThat(stalledMetric()).isEqualTo(1);

        world.beforeLog = UnaryOperator.identity();
        world.clean(Duration.ofSeconds(10));
        assertThat(world.texts()).containsExactly("a=2");
        assertThat(world.cleaner.stalls()).isEmpty();
        assertThat(stalledMetric()).isNull();
    }

    @Test
    void aPassWaitsForTheDataKeyInsteadOfWritingPlainText() {
        world.append("a=1", "a=2");
        world.view.learn(MetadataRecords.options(Samples.STREAM_UID, StreamOptions.NONE.encryptedWith("orders")));
        world.clean(SECOND);
        world.clean(Duration.ofSeconds(5));

        assertThat(world.texts()).containsExactly("a=1", "a=2");
        assertThat(world.cleaner.stalls().get(Samples.STREAM_UID)).contains("has no data key");
    }

    private Double stalledMetric() {
        return world.registry.getSampleValue(
                "millrace_cleaner_stalled_partitions", new String[] {"stream"}, new String[] {Samples.STREAM});
    }

    @Test
    void nothingIsRemovedIfCompactionWasJustTurnedOffOrNoControllerKnows() {
        world.append("a=1", "a=2");
        world.news.await(() -> world.configure(Map.of("cleanup.policy", "delete"), true));
        world.clean(SECOND);
        world.configure(Map.of(), true);
        world.news.loseControllers();
        world.clean(SECOND);
        assertThat(world.texts()).containsExactly("a=1", "a=2");
    }

    @Test
    void noPassBeginsUntilARunningBackupHasEndedOrExpired() {
        world.append("a=1", "a=2");
        world.news.await(() -> announceBackup(BackupPhase.BACKUP_PHASE_BEGINNING));
        world.clean(RunningBackups.TIMEOUT.minusSeconds(5));
        announceBackup(BackupPhase.BACKUP_PHASE_RUNNING);
        world.clean(RunningBackups.TIMEOUT.minusSeconds(5));
        assertThat(world.texts()).containsExactly("a=1", "a=2");

        announceBackup(BackupPhase.BACKUP_PHASE_ENDED);
        world.clean(SECOND);
        assertThat(world.texts()).containsExactly("a=2");

        world.append("a=3");
        announceBackup(BackupPhase.BACKUP_PHASE_BEGINNING);
        world.clean(RunningBackups.TIMEOUT);
        assertThat(world.texts()).containsExactly("a=3");
        announceBackup(BackupPhase.BACKUP_PHASE_RUNNING);
        assertThat(world.view.image().cluster().backups()).isEqualTo(RunningBackups.NONE);
    }

    private void announceBackup(BackupPhase phase) {
        ClusterInfo cluster = world.view.image().cluster();
        BackupAnnouncement announcement =
                BackupAnnouncement.newBuilder().setId(7).setPhase(phase).build();
        world.view.learn(
                MetadataRecords.cluster(cluster.withBackups(cluster.backups().after(announcement, world.now()))));
    }

    @Test
    void aShardIsNotRewrittenWhileItIsAudited() {
        world.append("a=1", "a=2");
        world.env.advance(SECOND);
        world.audited = true;
        IntStream.range(0, 50).forEach(step -> world.cleaner.step());
        assertThat(world.texts()).containsExactly("a=1", "a=2");

        world.audited = false;
        world.clean(SECOND);
        assertThat(world.texts()).containsExactly("a=2");
    }

    @Test
    void theCleanerKeepsItsRateAndYieldsToWriters() {
        CleanerSettings settings = new CleanerSettings(1000, 1 << 20, SECOND);
        assertThat(settings.pauseAfter(500, Duration.ofMillis(200), false)).isEqualTo(Duration.ofMillis(300));
        assertThat(settings.pauseAfter(500, SECOND, false)).isZero();
        assertThat(settings.pauseAfter(500, SECOND, true)).isEqualTo(Duration.ofSeconds(4));
    }
}
