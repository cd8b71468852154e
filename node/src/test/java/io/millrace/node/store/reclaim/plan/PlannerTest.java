package io.millrace.node.store.reclaim.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.node.store.pack.Pack;
import io.millrace.node.store.pack.PackTotals;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlannerTest {

    private static final long DAY = Duration.ofDays(1).toMillis();

    /** Writers are slowed down at 85%. */
    @ParameterizedTest
    @CsvSource({"50,24,false", "50,26,true", "70,13,false", "70,15,true", "80,2,false", "80,3,true", "95,2,false"})
    void theToleratedGarbageFallsAsTheDiskFills(int fillPercent, int deadPercent, boolean rewritten) {
        Pack pack = pack(1, 100 - deadPercent);

        assertThat(Planner.toRewrite(List.of(pack), totals(pack), at(fillPercent), 0))
                .hasSize(rewritten ? 1 : 0);
    }

    @ParameterizedTest
    @CsvSource({"0,256", "16,1", "1024,32", "8192,256", "100000,256"})
    void aPackFitsIntoWhatAFullDiskHasLeft(long diskMebibytes, long packMebibytes) {
        assertThat(PackRules.packBytesOn(diskMebibytes << 20, 256 << 20)).isEqualTo(packMebibytes << 20);
    }

    @Test
    void theSparsestPackComesFirst() {
        List<Pack> packs = List.of(pack(1, 70), pack(2, 100), pack(3, 20));

        assertThat(Planner.toRewrite(packs, new PackTotals(3, 300, 190), Pressure.NONE, 0))
                .containsExactly(packs.get(2), packs.get(0));
    }

    @ParameterizedTest
    @CsvSource({"84,false", "86,true"})
    void aPackThatExpiresSoonIsRewrittenOnlyWhileWritersWait(int fillPercent, boolean rewritten) {
        Pack pack = pack(1, 50);

        assertThat(Planner.toRewrite(List.of(pack), totals(pack), at(fillPercent), DAY - 1000))
                .hasSize(rewritten ? 1 : 0);
    }

    @ParameterizedTest
    @CsvSource({"50,0,true", "50,500,true", "50,600,false", "90,900,true", "90,990,false", "90,1000,false"})
    void aLogFileIsEmptiedByItsLiveShare(int fillPercent, long liveBytes, boolean emptied) {
        assertThat(Planner.empties(new LogUsage(1100, 10, 1000, liveBytes), at(fillPercent)))
                .isEqualTo(emptied);
    }

    @Test
    void theOverheadOfSmallEntriesIsNoGarbage() {
        LogUsage file = new LogUsage(10_000, 100, 1000, 1000);

        assertThat(Planner.empties(file, at(95))).isFalse();
        assertThat(file.deadBytes()).isZero();
    }

    @Test
    void aBatchOfRewritesIsDueWhenItFillsAPack() {
        LogBatch<String> batch = new LogBatch<>(250);

        assertThat(batch.offer("a", offer(LogBatch.Work.REWRITE, false))).isTrue();
        assertThat(batch.offer("b", offer(LogBatch.Work.REWRITE, false))).isTrue();
        assertThat(batch.isDue()).isFalse();
        assertThat(batch.offer("c", offer(LogBatch.Work.REWRITE, false))).isFalse();

        assertThat(batch.isDue()).isTrue();
        assertThat(batch.files()).containsExactly("a", "b");
    }

    @Test
    void anEmptiedFileIsRetiredAtOnce() {
        LogBatch<String> batch = new LogBatch<>(1000);

        batch.offer("waiting", offer(LogBatch.Work.REWRITE, false));
        batch.offer("emptied", offer(LogBatch.Work.RETIRE, true));

        assertThat(batch.isDue()).isTrue();
        assertThat(batch.files()).containsExactly("emptied");
    }

    @Test
    void aRewriteYieldsOnlyToBusyWritersAndOnlySoFar() {
        PackRules rules = new PackRules(100, Duration.ofHours(1), () -> true, stream -> Duration.ofDays(stream));

        assertThat(rules.yields(true, 399, at(50))).isTrue();
        assertThat(rules.yields(false, 399, at(50))).isFalse();
        assertThat(rules.yields(true, 400, at(50))).isFalse();
        assertThat(rules.yields(true, 399, at(70))).isFalse();
    }

    @Test
    void aFileIsFinalIfItsBlocksAreLargeAndExpireTogether() {
        PackRules rules =
                new PackRules(256 << 20, Duration.ofHours(1), () -> true, stream -> Duration.ofDays(stream / 10));

        assertThat(rules.isFinal(960 << 10, 10, LongStream.of(10, 11), false)).isTrue();
        assertThat(rules.isFinal(959 << 10, 10, LongStream.of(10, 11), false)).isFalse();
        assertThat(rules.isFinal(960 << 10, 10, LongStream.of(10, 20), false)).isFalse();
        assertThat(rules.isFinal(960 << 10, -1, LongStream.of(10), false)).isFalse();
    }

    @Test
    void smallerBlocksAreFinalIfPackingThemWouldSlowWriters() {
        PackRules rules = new PackRules(256 << 20, Duration.ofHours(1), () -> true, stream -> Duration.ofDays(stream));

        assertThat(rules.isFinal(120 << 10, 10, LongStream.of(1), true)).isTrue();
        assertThat(rules.isFinal(119 << 10, 10, LongStream.of(1), true)).isFalse();
        assertThat(rules.isFinal(120 << 10, 10, LongStream.of(1, 2), true)).isFalse();
    }

    private static LogBatch.Offer offer(LogBatch.Work work, boolean shared) {
        return new LogBatch.Offer(work, 100, 100, 1, shared, 1 << 20);
    }

    private static Pressure at(int fillPercent) {
        return new Pressure((85 - fillPercent) / 100.0);
    }

    private static Pack pack(long id, long liveBytes) {
        return new Pack(id, 100, liveBytes, DAY, Pack.FINAL, 0, 0);
    }

    private static PackTotals totals(Pack pack) {
        return new PackTotals(1, pack.bytes(), pack.liveBytes());
    }
}
