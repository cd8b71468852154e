package io.millrace.node.partition;

import static io.millrace.common.hash.KeyHash.CRC32;
import static io.millrace.common.hash.KeyHash.JAVA;
import static io.millrace.common.hash.KeyHash.MD5;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_NONE;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.hash.KeyHash;
import io.millrace.common.metadata.ErasureLedger;
import io.millrace.common.metadata.Partitioning;
import io.millrace.common.metadata.PlacementInfo;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.metadata.TopicRecords;
import io.millrace.common.record.BatchBlocks;
import io.millrace.node.fake.Samples;
import io.millrace.node.replica.Commands;
import io.millrace.node.write.BatcherSettings;
import io.millrace.proto.api.v1.AppendBlocksRequest;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.api.v1.PutRecordsEntry;
import io.millrace.proto.api.v1.PutRecordsRequest;
import io.millrace.proto.api.v1.ShardBlock;
import io.millrace.proto.storage.v1.PlacementClaim;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a node stores on its own, and what it asks the controllers about. They never respond here. */
class PlacedWritesTest {
    private static final PlacementInfo SETTLED =
            PlacementInfo.unused(JAVA).withRouted(true).withCandidates(Set.of(JAVA));

    private PartitionRig rig;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        rig = new PartitionRig(directory, PartitionRig.settings(BatcherSettings.DEFAULTS));
    }

    @AfterEach
    void stop() {
        rig.close();
    }

    @Test
    void noKeyedWriteIsStoredBeforeTheControllersHaveDecided() {
        place(PlacementInfo.unused(JAVA));

        assertThat(rig.append(keyed(key(0, 2))).getError()).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(put(key(0, 2))).isEqualTo("UNAVAILABLE");
        assertThat(append(block(JAVA, 2))).isEqualTo("UNAVAILABLE");
        assertThat(rig.offset(-1).getOffset()).isZero();
        assertThat(rig.node.claims).extracting(PlacementClaim::getRouted).containsExactly(false, true, true);
    }

    @Test
    void writesWithoutAKeyAndCoveredOnesNeedNoController() {
        place(PlacementInfo.unused(JAVA));
        assertThat(rig.append(PartitionRig.batch(1, 1)).getError()).isEqualTo(PARTITION_ERROR_NONE);
        assertThat(rig.append(keyed("")).getError()).isEqualTo(PARTITION_ERROR_NONE);
        assertThat(append(block(JAVA, 2).setChosen(true))).isEmpty();
        place(SETTLED);
        assertThat(rig.append(keyed(key(0, 2))).getError()).isEqualTo(PARTITION_ERROR_NONE);
        assertThat(put(key(0, 2))).isEmpty();
        assertThat(append(block(JAVA, 2))).isEmpty();

        assertThat(rig.offset(-1).getOffset()).isEqualTo(6);
        assertThat(rig.node.claims).isEmpty();
    }

    @Test
    void everyKeyOfABatchCountsAndMayBeHashedForAFormerNumberOfPartitionsForAWhile() {
        place(SETTLED);
        assertThat(rig.append(keyed(key(0, 2), key(1, 2))).getError()).isNotEqualTo(PARTITION_ERROR_NONE);
        place(SETTLED.grownFrom(1));
        rig.node.cluster.learn(
                Samples.record(PartitionRig.FIRST.created(rig.env.time().wallMillis())));
        assertThat(rig.append(keyed(key(0, 2), key(1, 2))).getError()).isEqualTo(PARTITION_ERROR_NONE);
        rig.env.advance(Duration.ofMinutes(15));
        assertThat(rig.append(keyed(key(0, 2), key(1, 2))).getError()).isNotEqualTo(PARTITION_ERROR_NONE);
    }

    @Test
    void aBlockOfAnotherCutIsRejectedUnlessItMayBeStored() {
        place(SETTLED);
        assertThat(append(block(CRC32, 2))).isEqualTo("WRONG_SHARD");
        assertThat(append(block(MD5, 0).setRetryAgeMillis(1))).isEqualTo("WRONG_SHARD");
        assertThat(append(block(JAVA, 1))).isEqualTo("WRONG_SHARD");
        assertThat(rig.offset(-1).getOffset()).isZero();
        assertThat(append(block(JAVA, 1).setRetryAgeMillis(1))).isEmpty();
    }

    @Test
    void aClaimSaysWhetherAnInheritedPartitionHasRoutedRecords() {
        assertThat(rig.append(keyed("earlier")).getError()).isEqualTo(PARTITION_ERROR_NONE);
        place(PlacementInfo.INHERITED);
        rig.append(keyed(key(1, 2)));
        assertThat(append(block(MD5, 0).setChosen(true))).isEmpty();
        rig.append(keyed(key(1, 2)));

        assertThat(rig.node.claims).extracting(PlacementClaim::getFoundRouted).containsExactly(false, true);
    }

    /** A restore or a forced promotion ends each shard with a gap, which records without keys may follow. */
    @ParameterizedTest
    @ValueSource(ints = {0, 10_000})
    void aRoutedClaimNamesTheHashOfTheInheritedKeys(int gap) {
        String[] keys = IntStream.range(0, 100)
                .mapToObj(number -> "key-" + number)
                .filter(key -> CRC32.partition(UTF_8.encode(key), 2) == 0)
                .toArray(String[]::new);
        assertThat(rig.append(keyed(keys)).getError()).isEqualTo(PARTITION_ERROR_NONE);
        if (gap > 0) {
            rig.append(PartitionRig.batch(1, new long[gap]));
            rig.apply(Commands.gap(PartitionRig.FIRST.uid(), 0, keys.length, keys.length + gap, 7));
            assertThat(rig.append(PartitionRig.batch(1, new long[1])).getError())
                    .isEqualTo(PARTITION_ERROR_NONE);
        }
        place(PlacementInfo.INHERITED);
        put("k");

        assertThat(rig.node.claims).extracting(PlacementClaim::getUsual).containsExactly(CRC32.message());
    }

    @Test
    void noClaimIsMadeWhileARestoreKeepsTheInheritedRecordsUnreadable() {
        rig.append(keyed(IntStream.range(0, 100)
                .mapToObj(number -> "key-" + number)
                .filter(key -> CRC32.partition(UTF_8.encode(key), 2) == 0)
                .toArray(String[]::new)));
        place(PlacementInfo.INHERITED);
        ErasureEntry.Builder entry = ErasureEntry.newBuilder().setNumber(1).setState(ErasureEntry.State.STATE_RESTORED);
        entry.getErasureBuilder().setStreamUid(Samples.STREAM_UID);
        rig.node.cluster.learn(ErasureLedger.recordOf(entry.build()));

        assertThat(put("k")).isEqualTo("UNAVAILABLE");
        assertThat(rig.append(keyed(key(1, 2))).getError()).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(rig.node.claims).isEmpty();

        rig.node.cluster.learn(ErasureLedger.recordOf(
                entry.setState(ErasureEntry.State.STATE_APPLIED).build()));
        put("k");
        assertThat(rig.node.claims).extracting(PlacementClaim::getUsual).containsExactly(CRC32.message());
    }

    @Test
    void aKeyInAChosenPartitionIsReportedUntilWritesAreRouted() {
        place(PlacementInfo.unused(JAVA));
        assertThat(append(batchBlock(key(0, 2)).setChosen(true))).isEmpty();
        assertThat(append(batchBlock(key(1, 2)).setChosen(true))).isEqualTo("UNAVAILABLE");
        place(SETTLED);
        assertThat(append(batchBlock(key(1, 2)).setChosen(true))).isEmpty();

        assertThat(rig.node.claims).extracting(PlacementClaim::getStrays).containsExactly(true);
    }

    /** The SDK of 0.2.0 does not say whether a batch is from {@code sendTo}. */
    @Test
    void aBatchOfTheReleasedSdkIsNotTakenForMd5ByChance() {
        for (PlacementInfo unsettled : List.of(PlacementInfo.unused(JAVA), PlacementInfo.INHERITED)) {
            place(unsettled);
            assertThat(append(batchBlock(md5Key(0)))).isEmpty();
        }
        place(PlacementInfo.unused(JAVA).withCandidates(Set.of()));
        assertThat(append(batchBlock(md5Key(1)))).isEmpty();
        assertThat(rig.node.claims).isEmpty();

        place(SETTLED);
        assertThat(append(batchBlock(md5Key(1)))).isNotEmpty();
        assertThat(rig.node.claims).extracting(PlacementClaim::getOnlyMd5).containsExactly(true);
    }

    @Test
    void batchesWithoutSequencesPassASealInTheirOrder() {
        Runnable learn = rig.continueFirstPartition();
        rig.send(PartitionRig.to(0, PartitionRig.batch(1, 1)));
        rig.send(PartitionRig.to(0, PartitionRig.batch(1, 2, 2)));
        // The call takes its requests in order, so both have met the seal when this one is stored.
        rig.send(PartitionRig.to(1, PartitionRig.batch(1, 1)));
        Await.until("the other partition's record", () -> hasRecords(1));
        learn.run();
        rig.send(PartitionRig.to(0, PartitionRig.batch(1, 3)));
        // A write through another call gives the last batch time to overtake.
        assertThat(append(batchBlock("k").setShardUid(PartitionRig.SECOND.uid()).setChosen(true)))
                .isEmpty();

        List<Long> offsets = new ArrayList<>();
        Await.until("all responses", () -> {
            rig.env.advance(Duration.ofMillis(2));
            while (rig.hasResponse()) {
                offsets.add(rig.response().getResults(0).getBaseOffset());
            }
            return offsets.size() == 4;
        });
        assertThat(offsets).containsExactly(0L, 1L, 0L, 3L);
    }

    private boolean hasRecords(int partition) {
        return !rig.fetch(PartitionRig.read(partition, 0)).getData().isEmpty();
    }

    /** Returns a key that MD5 puts into the first shard, and Java's hash into a partition. */
    private static String md5Key(int javaPartition) {
        return IntStream.range(0, 100)
                .mapToObj(number -> "key-" + number)
                .filter(key -> PartitionRig.FIRST.range().contains(KeyHash.md5(UTF_8.encode(key))))
                .filter(key -> JAVA.partition(UTF_8.encode(key), 2) == javaPartition)
                .findFirst()
                .orElseThrow();
    }

    private static ShardBlock.Builder batchBlock(String key) {
        ByteBuffer batch = keyed(key);
        return ShardBlock.newBuilder()
                .setShardUid(PartitionRig.FIRST.uid())
                .setBlock(ByteString.copyFrom(BatchBlocks.finish(BatchBlocks.allocate(batch), batch.remaining())));
    }

    private void place(PlacementInfo placement) {
        rig.node.cluster.learn(TopicRecords.topic(
                Samples.STREAM_UID, new TopicInfo(Partitioning.FIXED, true, Map.of()).withPlacement(placement)));
    }

    /** Returns a key that only Java's hash puts into a partition. */
    private static String key(int partition, int count) {
        return IntStream.range(0, 100)
                .mapToObj(number -> "key-" + number)
                .filter(key -> JAVA.partition(UTF_8.encode(key), count) == partition)
                .filter(key -> CRC32.partition(UTF_8.encode(key), count) != partition)
                .findFirst()
                .orElseThrow();
    }

    private static ByteBuffer keyed(String... keys) {
        BatchBuilder builder = new BatchBuilder(0, false);
        for (String key : keys) {
            builder.add(new BatchRecord(UTF_8.encode(key), ByteBuffer.allocate(1), RecordHeaders.NONE, 1));
        }
        return builder.build(BatchCompression.NONE);
    }

    private static ShardBlock.Builder block(KeyHash hash, int partitions) {
        return ShardBlock.newBuilder()
                .setShardUid(PartitionRig.FIRST.uid())
                .setPlacement(hash.message())
                .setPartitionCount(partitions)
                .setBlock(ByteString.copyFrom(Samples.block("a")));
    }

    private String append(ShardBlock.Builder block) {
        return rig.node
                .calls()
                .appendBlocks(AppendBlocksRequest.newBuilder()
                        .setStreamName(Samples.STREAM)
                        .addBlocks(block)
                        .build())
                .getResults(0)
                .getErrorCode();
    }

    private String put(String key) {
        return rig.node
                .calls()
                .putRecords(PutRecordsRequest.newBuilder()
                        .setStreamName(Samples.STREAM)
                        .addRecords(PutRecordsEntry.newBuilder().setPartitionKey(key))
                        .build())
                .getResults(0)
                .getErrorCode();
    }
}
