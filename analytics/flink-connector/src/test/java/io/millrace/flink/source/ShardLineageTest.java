package io.millrace.flink.source;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ShardLineageTest {
    private final ShardLineage lineage = new ShardLineage();

    private static ShardLineage.Listed shard(String id, boolean open, String... parents) {
        return new ShardLineage.Listed(id, List.of(parents), open);
    }

    private static ShardSplit ended(String id, long watermark, String... children) {
        return new ShardSplit(1, id, 5, watermark, true, List.of(children));
    }

    private static ShardSplit at(String id, long watermark) {
        return new ShardSplit(1, id, 5, watermark, false, List.of());
    }

    private static List<List<String>> assign(ShardLineage lineage, boolean spreads) {
        lineage.advance(2, spreads, true, false);
        return Stream.of(0, 1)
                .map(reader -> lineage.take(reader, 2).stream()
                        .map(ShardSplit::shardId)
                        .toList())
                .toList();
    }

    @Test
    void aMergedShardWaitsForBothParentsAlsoAfterARestore() throws IOException {
        lineage.listed(1, List.of(shard("a", false), shard("b", false), shard("c", true, "a", "b")), false);
        assertThat(assign(lineage, true)).containsExactly(List.of("a"), List.of("b"));
        lineage.reported(0, List.of(ended("a", 10, "c")));
        assertThat(assign(lineage, true)).containsOnly(List.of());
        assertThat(lineage.released(List.of(ended("a", 10, "c")))).isEmpty();

        var serializer = new StateSerializer<>(ShardLineage::write, ShardLineage::read);
        ShardLineage restored = serializer.deserialize(1, serializer.serialize(lineage));
        restored.reported(1, List.of(ended("b", 20, "c")));
        assertThat(assign(restored, true)).containsOnly(List.of());
        restored.reported(0, List.of(ended("a", 10, "c")));
        assertThat(assign(restored, true)).containsExactly(List.of("c"), List.of());
        assertThat(restored.released(List.of(ended("a", 10, "c"), ended("b", 20, "c"))))
                .containsExactly("a", "b");
    }

    @Test
    void anEndedShardHoldsTheWatermarkUntilItsChildrenDo() {
        lineage.listed(1, List.of(shard("a", true), shard("b", true)), false);
        assign(lineage, true);
        lineage.reported(0, List.of(ended("a", 10, "c", "d")));
        lineage.reported(1, List.of(at("b", 99)));
        assign(lineage, true);
        assertThat(lineage.lacksChildren()).isTrue();
        assertThat(lineage.watermark()).isEqualTo(10);

        lineage.listed(1, List.of(shard("c", true, "a"), shard("d", true, "a")), false);
        lineage.advance(2, true, true, false);
        assertThat(lineage.take(0, 2))
                .allMatch(split -> split.offset() == 0 && split.watermark() == 10)
                .hasSize(2);
        lineage.reported(0, List.of(at("c", 50)));
        assign(lineage, true);
        assertThat(lineage.watermark()).isEqualTo(10);
        lineage.reported(0, List.of(at("d", 60)));
        assign(lineage, true);
        assertThat(lineage.watermark()).isEqualTo(50);
    }

    @Test
    void childrenSpreadOnlyIfTheSourceCoordinatesWatermarks() {
        for (boolean spreads : List.of(true, false)) {
            ShardLineage split = new ShardLineage();
            split.listed(1, List.of(shard("a", false), shard("b", true, "a"), shard("c", true, "a")), false);
            assign(split, spreads);
            split.reported(0, List.of(ended("a", 1, "b", "c")));
            assertThat(assign(split, spreads).get(1)).hasSize(spreads ? 1 : 0);
        }
    }

    @Test
    void startingAtLatestSkipsClosedShards() {
        lineage.listed(1, List.of(shard("a", false), shard("b", true, "a")), true);
        assertThat(assign(lineage, true)).containsExactly(List.of("b"), List.of());
    }

    private static ShardLineage restored(ShardLineage lineage) throws IOException {
        var serializer = new StateSerializer<>(ShardLineage::write, ShardLineage::read);
        return serializer.deserialize(1, serializer.serialize(lineage));
    }

    @Test
    void aBoundedRunListsOnceAfterAnUnboundedOne() throws IOException {
        lineage.begin(false, "earliest");
        lineage.listed(1, List.of(shard("a", true)), false);
        ShardLineage interrupted = restored(lineage);
        interrupted.begin(true, "earliest");

        ShardLineage bounded = restored(interrupted);
        bounded.begin(true, "earliest");
        assertThat(bounded.awaitsListing()).isTrue();
        bounded.listed(1, List.of(), false);

        ShardLineage resumed = restored(bounded);
        resumed.begin(true, "earliest");
        assertThat(resumed.awaitsListing()).isFalse();
    }

    @Test
    void anUnboundedRunContinuesWhereABoundedOneStoppedUnlessAReaderStillHasTheShard() throws IOException {
        lineage.begin(true, "earliest");
        lineage.listed(1, List.of(shard("a", true), shard("b", true), shard("c", true)), false);
        assign(lineage, true);
        lineage.reported(0, List.of(ended("a", 10), ended("b", 10, "d"), ended("c", 10)));
        lineage.advance(2, true, true, true);

        ShardLineage unbounded = restored(lineage);
        unbounded.begin(false, "earliest");
        assertThat(unbounded.mustResume()).isTrue();
        // The reader had restarted from an earlier checkpoint.
        unbounded.reported(1, List.of(at("c", 30)));
        unbounded.resume();
        unbounded.advance(2, true, true, false);
        assertThat(unbounded.take(0, 1))
                .containsExactly(at("a", 30).withStart("earliest"), at("b", 30).withStart("earliest"));
    }

    @Test
    void stateWithoutTheLastFieldsIsRead() throws IOException {
        lineage.listed(1, List.of(shard("a", true)), false);
        var serializer = new StateSerializer<>(ShardLineage::write, ShardLineage::read);
        byte[] bytes = serializer.serialize(lineage);
        ShardLineage released = serializer.deserialize(1, Arrays.copyOf(bytes, bytes.length - 7));
        released.begin(false, "earliest");
        assertThat(assign(released, true).get(0)).containsExactly("a");

        byte[] split = new StateSerializer<>(ShardSplit::write, ShardSplit::read).serialize(at("a", 7));
        assertThat(new StateSerializer<>(ShardSplit::writeAlone, ShardSplit::readAlone).deserialize(1, split))
                .isEqualTo(at("a", 7));
    }
}
