package io.millrace.common.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.hash.HashKey;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MetadataDeltaTest {

    @Test
    void emptyImageRoundTrips() {
        assertThat(MetadataImage.EMPTY.toRecords()).isEmpty();
        assertThat(MetadataDelta.next(MetadataImage.EMPTY, 0, List.of())).isEqualTo(MetadataImage.EMPTY);
    }

    @Test
    void imageToRecordsToImageIsEqual() {
        MetadataImage image = SampleMetadata.image();
        MetadataImage again = MetadataDelta.next(MetadataImage.EMPTY, image.version(), image.toRecords());
        assertThat(again).isEqualTo(image);
        assertThat(again.toRecords()).isEqualTo(image.toRecords());
    }

    @Test
    void replayingRecordsTwiceChangesNothing() {
        MetadataImage image = SampleMetadata.image();
        assertThat(MetadataDelta.next(image, image.version(), SampleMetadata.records()))
                .isEqualTo(image);
    }

    @Test
    void baseImageIsNotChanged() {
        MetadataImage image = SampleMetadata.image();
        MetadataDelta.next(image, 2, SampleMetadata.removals());
        assertThat(image).isEqualTo(SampleMetadata.image());
    }

    @Test
    void removalsTakeEverythingAway() {
        MetadataImage after = MetadataDelta.next(SampleMetadata.image(), 2, SampleMetadata.removals());
        assertThat(after.version()).isEqualTo(2);
        StreamInfo clicks = after.stream("clicks").orElseThrow();
        assertThat(clicks.allShards()).extracting(ShardInfo::id).containsExactly(new ShardId(1));
        assertThat(clicks.openShards().keySet())
                .containsExactly(HashKeyRange.even(2).get(1).start());
        assertThat(clicks.consumers()).isEmpty();
        assertThat(after.stream("orders")).isEmpty();
        assertThat(after.stream(2)).isEmpty();
        assertThat(after.processes().keySet()).containsExactly(14L, 16L, 18L, 19L, 20L);
        assertThat(after.group(new GroupId(1)).orElseThrow().shardCount()).isEqualTo(1);
    }

    @Test
    void theIndexFollowsTheStreams() {
        MetadataImage image = SampleMetadata.image();
        StreamInfo clicks = image.stream("clicks").orElseThrow();
        MetadataRecord deletion = MetadataRecords.stream(MetadataRecords.stream(clicks).getStream().toBuilder()
                .setName(DeletedStreams.reservedName(clicks, 5, 1)));
        MetadataImage deleted = MetadataDelta.next(image, 2, List.of(deletion));
        MetadataImage purged = MetadataDelta.next(deleted, 3, List.of(MetadataRecords.streamGone(clicks.uid())));

        assertThat(List.of(image, deleted, purged, MetadataDelta.next(image, 2, SampleMetadata.removals())))
                .allSatisfy(it -> assertThat(it.index())
                        .isEqualTo(StreamIndex.of(it.streams().values())));
        assertThat(image.index().secured()).containsKey("clicks");
        assertThat(deleted.openShardCount())
                .isEqualTo(image.openShardCount() - clicks.openShards().size());
        assertThat(DeletedStreams.named(deleted, "clicks"))
                .extracting(StreamInfo::uid)
                .containsExactly(clicks.uid());
        assertThat(DeletedStreams.named(deleted, "click")).isEmpty();
        assertThat(DeletedStreams.named(purged, "clicks")).isEmpty();
    }

    @Test
    void groupsCountTheirShards() {
        MetadataImage image = SampleMetadata.image();
        assertThat(image.group(new GroupId(1)).orElseThrow().shardCount()).isEqualTo(3);
        MetadataImage more =
                MetadataDelta.next(image, 2, List.of(MetadataRecords.shard(2, SampleMetadata.shard(30, 1))));
        assertThat(more.group(new GroupId(1)).orElseThrow().shardCount()).isEqualTo(4);
        MetadataImage same = MetadataDelta.next(more, 3, List.of(MetadataRecords.group(new GroupId(1), List.of())));
        assertThat(same.group(new GroupId(1)).orElseThrow().shardCount()).isEqualTo(4);
    }

    @Test
    void splitKeepsOpenRangesInEitherOrder() {
        ShardInfo parent = new ShardInfo(1, new ShardId(0), HashKeyRange.ALL, new GroupId(1), 1, List.of(), 1, -1);
        List<HashKeyRange> halves = HashKeyRange.even(2);
        MetadataRecord closed = MetadataRecords.shard(1, parent.closed(9));
        MetadataRecord low = MetadataRecords.shard(
                1, new ShardInfo(2, new ShardId(1), halves.get(0), new GroupId(1), 2, List.of(parent.id()), 9, -1));
        MetadataRecord high = MetadataRecords.shard(
                1, new ShardInfo(3, new ShardId(2), halves.get(1), new GroupId(1), 2, List.of(parent.id()), 9, -1));
        MetadataImage base = MetadataDelta.next(
                MetadataImage.EMPTY, 1, List.of(SampleMetadata.stream(1, "s"), MetadataRecords.shard(1, parent)));
        for (List<MetadataRecord> order : List.of(List.of(closed, low, high), List.of(high, low, closed))) {
            StreamInfo stream = MetadataDelta.next(base, 2, order).stream("s").orElseThrow();
            assertThat(stream.openShards())
                    .isEqualTo(Map.of(HashKey.MIN, new ShardId(1), halves.get(1).start(), new ShardId(2)));
        }
    }

    @Test
    void endOfARoundClosesParentsAndShowsChildren() {
        ShardInfo low = shard(1, 0, HashKeyRange.even(2).get(0), 100);
        ShardInfo high = shard(2, 1, HashKeyRange.even(2).get(1), 300);
        ShardInfo merged = shard(3, 2, HashKeyRange.ALL, 0);
        ProcessInfo process = new ProcessInfo.Resharding(
                9,
                1,
                1,
                0,
                0,
                ProcessInfo.ReshardPhase.SEALING,
                List.of(new ProcessInfo.ReshardStep(List.of(low.id(), high.id()), List.of(merged))));
        MetadataImage before = MetadataDelta.next(
                MetadataImage.EMPTY,
                1,
                List.of(
                        MetadataRecords.group(new GroupId(1), List.of()),
                        SampleMetadata.stream(1, "s"),
                        MetadataRecords.shard(1, low),
                        MetadataRecords.shard(1, high),
                        MetadataRecords.process(process)));
        MetadataImage after = MetadataDelta.next(before, 2, List.of(MetadataRecords.resharded(9, 200)));
        StreamInfo stream = after.stream("s").orElseThrow();
        // The clock was behind: nothing closes before it was made, and the child is not older than its parents' end.
        assertThat(stream.shards().values()).containsExactly(low.closed(200), high.closed(300), merged.created(300));
        assertThat(stream.openShards()).isEqualTo(Map.of(HashKey.MIN, merged.id()));
        assertThat(after.group(new GroupId(1)).orElseThrow().shardCount()).isEqualTo(3);
        assertThat(MetadataDelta.next(after, 3, List.of(MetadataRecords.resharded(77, 200)))
                        .streams())
                .isEqualTo(after.streams());
    }

    private static ShardInfo shard(long uid, int number, HashKeyRange range, long createdMillis) {
        return new ShardInfo(uid, new ShardId(number), range, new GroupId(1), 1, List.of(), createdMillis, -1);
    }

    @Test
    void recordsOfUnknownStreamsAreIgnored() {
        MetadataImage image = SampleMetadata.image();
        MetadataImage after = MetadataDelta.next(
                image,
                image.version(),
                List.of(
                        MetadataRecords.shard(99, SampleMetadata.shard(1, 0)),
                        MetadataRecords.shardGone(99, new ShardId(0)),
                        MetadataRecords.consumer(99, new ConsumerInfo("x", 1)),
                        MetadataRecords.consumerGone(99, "x"),
                        MetadataRecords.streamGone(99)));
        assertThat(after.streams()).isEqualTo(image.streams());
    }

    @Test
    void recreatedStreamIsAnotherOne() {
        MetadataImage image = MetadataDelta.next(
                SampleMetadata.image(), 2, List.of(MetadataRecords.streamGone(2), SampleMetadata.stream(40, "orders")));
        assertThat(image.stream(2)).isEmpty();
        assertThat(image.stream("orders").orElseThrow().uid()).isEqualTo(40);
        assertThat(image.stream("orders").orElseThrow().allShards()).isEmpty();
    }
}
