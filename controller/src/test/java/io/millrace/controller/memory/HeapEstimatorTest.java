package io.millrace.controller.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.log.LogPosition;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.command.World;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.memory.FullMetadata.Kind;
import java.util.Optional;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;

/** Compares the estimate for each kind of object with the heap that it takes after a restart, and prints both. */
class HeapEstimatorTest {

    private static final double SHARE = Double.parseDouble(System.getProperty("metadata.share", "0.005"));

    private final World world = World.withGroups().stream("topic", 500);
    private final MetadataSnapshot base =
            new MetadataSnapshot(world.image(), CoordinationState.EMPTY, LogPosition.NONE);
    private final SoftAssertions softly = new SoftAssertions();

    @Test
    void theEstimateOfEachKindIsCloseToItsHeapAndAllLimitsFitTheHeapOfTheChart() {
        FullMetadata full = new FullMetadata(base, "topic", world.nowMillis(), SHARE);
        Sizes before = Sizes.of(base);
        compare(
                "SHARD",
                500,
                Sizes.of(new MetadataSnapshot(World.withGroups().image(), CoordinationState.EMPTY, LogPosition.NONE)),
                before);
        for (Kind kind : Kind.values()) {
            Sizes after = Sizes.of(full.add(kind));
            compare(kind.name(), full.count(kind), before, after);
            before = after;
        }
        softly.assertAll();
        long all = (long) ((before.estimated() - Sizes.of(base).estimated()) / SHARE);
        System.out.println("All limits: " + (all >> 20) + " MiB");
        assertThat(all).isLessThan(new MemoryLimit(4L << 30, Optional.empty()).bytes());
    }

    private void compare(String kind, int count, Sizes before, Sizes after) {
        long real = (after.real() - before.real()) / count;
        long estimated = (after.estimated() - before.estimated()) / count;
        System.out.println(kind + ": " + real + " bytes, estimated " + estimated);
        softly.assertThat((double) estimated / real).as(kind).isBetween(0.9, 1.3);
    }

    private record Sizes(long real, long estimated) {

        /** A node has a second copy of the image. */
        static Sizes of(MetadataSnapshot snapshot) {
            MetadataSnapshot loaded = MetadataSnapshot.decode(snapshot.encode());
            long estimated = new HeapEstimator().bytes(loaded);
            return new Sizes(RetainedHeap.bytes(loaded) + RetainedHeap.bytes(loaded.image()), estimated);
        }
    }
}
