package io.millrace.node.sharestate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.metadata.GroupConfigs;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.sharestate.ShareSimulation.PlantedBug;
import io.millrace.proto.storage.v1.ShareRow;
import io.millrace.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ShareSimTest {
    @Test
    void aWindowAgreesWithAMapOfOffsets() {
        for (int i = 0; i < Seeds.count("shares.seeds", 50, 300); i++) {
            int seed = Seeds.shifted(i);
            assertThatCode(() -> new ShareSimulation(seed, PlantedBug.NONE).run())
                    .as("seed %d", seed)
                    .doesNotThrowAnyException();
        }
    }

    @ParameterizedTest
    @EnumSource(value = PlantedBug.class, mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("planted-bugs")
    void findsAPlantedBug(PlantedBug bug) {
        assertThatThrownBy(() -> IntStream.range(0, 30).forEach(seed -> new ShareSimulation(seed, bug).run()))
                .isInstanceOf(AssertionError.class);
    }

    @Test
    void byDefaultARecordIsRetriedForWeeksWithGrowingDelaysAndAcrossLeaders() {
        ShareRules rules = ShareRules.of(GroupConfigs.DEFAULT);
        ShareWindow window = new ShareWindow(ShareRow.getDefaultInstance(), rules);
        OffsetRange record = new OffsetRange(0, 1);
        ShareWindow.Read read = new ShareWindow.Read(record, List.of(List.of(record)));
        List<Long> delays = new ArrayList<>();
        long now = -1_000_000;
        for (int delivery = 1; delivery <= 40_000; delivery++) {
            assertThat(window.lock(read, new Claim(new Holder("a", 1), 1, true), now))
                    .containsExactly(new ShareWindow.Locked(record, Math.min(delivery, Short.MAX_VALUE)));
            window.unlock(holder -> true, true, now);
            long failed = now;
            while (window.wantedOffset() != 0 && now - failed <= 30_000) {
                now += 100;
                window.expire(now);
            }
            delays.add(now - failed);
            window = new ShareWindow(window.row().build(), rules);
        }

        assertThat(delays).startsWith(0L, 100L, 200L, 400L, 800L, 1600L, 3200L, 6400L, 12_800L, 25_600L, 30_000L);
        assertThat(delays).endsWith(30_000L);
    }

    @Test
    void tenMillionRecordsPassASlowOneWithoutGrowingTheState() {
        ShareWindow window = new ShareWindow(ShareRow.getDefaultInstance(), ShareRules.of(GroupConfigs.DEFAULT));
        for (long from = 0; from < 10_000_000; from += 500) {
            OffsetRange batch = new OffsetRange(window.wantedOffset(), from + 500);
            assertThat(window.lock(
                            new ShareWindow.Read(batch, List.of(List.of(batch))),
                            new Claim(new Holder("a", 1), 500, true),
                            0))
                    .hasSize(1);
            assertThat(window.acknowledge(
                            "a",
                            List.of(new Acknowledgment(
                                    new OffsetRange(Math.max(1, from), batch.to()), Acknowledgment.Type.ACCEPT)),
                            0))
                    .isEmpty();
        }

        assertThat(List.of(window.startOffset(), window.nextOffset())).containsExactly(0L, 10_000_000L);
        assertThat(window.row().build().getSerializedSize()).isLessThan(20);
    }
}
