package io.millrace.controller.memory;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.erasure.KeyHashes;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.ErasureLedger;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.command.World;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.memory.FullMetadata.Kind;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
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

    /** An entry takes the most memory for each key if it has only one. */
    @Test
    void aHundredThousandKeysThatWereErasedOneByOneTakeAQuarterOfTheBudgetOfOneGibibyte() {
        int count = 2000;
        Erasure erasure = Erasure.newBuilder()
                .setId(-1)
                .setStreamName("customers")
                .setStreamUid(1000)
                .setStreamCreatedMillis(world.nowMillis())
                .setOrigin("0".repeat(32) + "/1000")
                .setRecordedMillis(world.nowMillis())
                .setSalt(ByteString.copyFrom(new byte[KeyHashes.BYTES]))
                .setKeyHashes(ByteString.copyFrom(new byte[KeyHashes.BYTES]))
                .setNextShardNumber(4)
                .addAllOpenShards(List.of(0, 1, 2, 3))
                .addAllEnds(Collections.nCopies(4, 1L << 30))
                .build();
        List<MetadataRecord> entries = LongStream.range(1000, 1000 + count)
                .mapToObj(number -> ErasureLedger.recordOf(ErasureEntry.newBuilder()
                        .setNumber(number)
                        .setNeededNumber(number)
                        .setState(ErasureEntry.State.STATE_APPLIED)
                        .setErasure(erasure)
                        .build()))
                .toList();
        Sizes before = Sizes.of(base);
        Sizes after = Sizes.of(new MetadataSnapshot(
                MetadataDelta.next(base.image(), base.image().version() + 1, entries),
                CoordinationState.EMPTY,
                LogPosition.NONE));

        compare("ERASURE", count, before, after);
        softly.assertAll();
        assertThat((after.estimated() - before.estimated()) * (100_000 / count))
                .isLessThan(new MemoryLimit(1L << 30, Optional.empty()).bytes() / 4);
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
