package io.millrace.functions.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.metadata.RestoreInfo;
import io.millrace.proto.storage.v1.RecordCounts;
import io.millrace.proto.storage.v1.ShardProgress;
import io.millrace.workers.Stall;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The decisions of a plan in single cases. {@link BatchPlanPropertyTest} combines them at random. */
class BatchPlanTest {

    private static final StepResult OK = StepResult.done(Optional.empty());
    private static final StepResult ERROR = StepResult.failed(500, "boom");

    private long now = 1_000_000;
    private BatchPlan plan = new BatchPlan(
            new BatchRules(4, 0, 1, -1, 0, false, 0, true, true), ShardProgress.getDefaultInstance(), now);

    private void use(BatchRules rules, ShardProgress stored) {
        plan = new BatchPlan(rules, stored, now);
    }

    private void use(BatchRules rules) {
        use(rules, ShardProgress.getDefaultInstance());
    }

    private void take(int... offsets) {
        for (int offset : offsets) {
            plan.take(
                    new Position(offset, 0),
                    1,
                    "key",
                    now,
                    new EventRecord(String.valueOf(offset), now, new byte[10]),
                    now);
        }
    }

    @Test
    void onlyTheOffsetsThatNoAggregateOwnsCountAsExpired() {
        take(0);
        plan.take(new Position(5, 0), 3, "key", now, null, now);
        for (int sub = 0; sub < 3; sub++) {
            plan.take(new Position(9, sub), BatchPlan.UNPACKED, "key", now, null, now);
        }
        plan.end();

        assertThat(plan.snapshot().progress().getCounts().getExpired()).isEqualTo(2 + 1);
    }

    private List<Step> start(long millis) {
        return plan.start(millis, millis);
    }

    private Step next() {
        plan.stored(plan.snapshot());
        now += 1000;
        return start(now).get(0);
    }

    private String answer(StepResult result) {
        Step step = next();
        plan.completed(step, result, now);
        return step.kind() + " " + step.records().stream().map(EventRecord::id).collect(Collectors.joining());
    }

    private static StepResult failedAt(int index) {
        return StepResult.partial(new TreeSet<>(List.of(index)), Optional.empty(), "some failed");
    }

    @Test
    void bisectionIsolatesABadRecordWithoutUsingUpRetries() {
        use(new BatchRules(4, 0, 1, 1, 0, true, 0, true, true));
        take(0, 1, 2, 3, 4);

        assertThat(Stream.of(ERROR, OK, ERROR, ERROR, ERROR, OK, OK, OK).map(this::answer))
                .containsExactly(
                        "CALL 0123", "CALL 01", "CALL 23", "CALL 2", "CALL 2", "GIVE_UP 2", "CALL 3", "CALL 4");
    }

    @ParameterizedTest
    @CsvSource({"4, true, 1000", "1, false, 1000", "4, true, 10"})
    void anUpdateThatDividesAStalledBatchGivesUpOnlyItsBadRecord(int batchSize, boolean bisect, int maxBytes) {
        take(0, 1, 2, 3);
        assertThat(Stream.of(ERROR, ERROR, ERROR).map(this::answer)).containsOnly("CALL 0123");

        use(
                new BatchRules(batchSize, 0, 1, 1, 0, bisect, 0, true, true),
                plan.snapshot().progress());
        plan.limit(maxBytes);
        List<String> givenUp = new ArrayList<>();
        for (int offset = 0; offset < 4 || !plan.isEmpty(); ) {
            while (offset < 4 && !plan.isFull()) {
                take(offset++);
            }
            Step step = next();
            List<String> ids = step.records().stream().map(EventRecord::id).toList();
            if (step.kind() == Step.Kind.GIVE_UP) {
                givenUp.addAll(ids);
            }
            plan.completed(step, step.kind() == Step.Kind.CALL && ids.contains("2") ? ERROR : OK, now);
        }
        assertThat(givenUp).containsExactly("2");
    }

    @Test
    void aRetryDoesNotWaitForALastRecordThatWasErased() {
        take(0, 1);
        var unused = answer(ERROR);
        use(
                new BatchRules(4, 0, 1, -1, 0, false, 0, true, true),
                plan.snapshot().progress());
        take(0);

        assertThat(start(now + 60_000)).isEmpty();
        plan.caughtUp(true);
        assertThat(start(now + 60_000)).hasSize(1);
    }

    @Test
    void aPartialResponseRetriesFromTheFirstFailedRecord() {
        use(new BatchRules(4, 0, 1, 1, 0, false, 0, true, true));
        take(0, 1, 2, 3, 4);

        assertThat(Stream.of(failedAt(2), failedAt(0), OK, OK).map(this::answer))
                .containsExactly("CALL 0123", "CALL 23", "GIVE_UP 23", "CALL 4");
    }

    @Test
    void eachRecordThatFailsAfterOthersWereAcceptedGetsAllRetries() {
        use(new BatchRules(5, 0, 1, 1, 0, false, 0, true, true));
        take(0, 1, 2, 3, 4);

        assertThat(Stream.of(failedAt(1), failedAt(1), failedAt(1), OK).map(this::answer))
                .containsExactly("CALL 01234", "CALL 1234", "CALL 234", "CALL 34");
    }

    @Test
    void aWindowEndsWhileFilteredRecordsKeepArriving() {
        use(new BatchRules(4, 0, 1, -1, 0, false, 5000, true, true));
        take(0);
        var unused = answer(StepResult.done(Optional.of("7")));
        plan.caughtUp(true);

        for (int offset = 1; offset <= 4; offset++) {
            assertThat(start(now)).isEmpty();
            now += 1000;
            plan.take(new Position(offset, 0), 1, "key", now, null, now);
        }
        assertThat(start(now)).singleElement().returns(List.of(), Step::records);
    }

    @Test
    void theNextWindowWaitsUntilTheEndOfTheLastIsStored() {
        use(new BatchRules(4, 0, 1, -1, 0, false, 5000, true, true));
        take(0);
        var unused = answer(StepResult.done(Optional.of("7")));
        now += 5000;
        take(1);
        assertThat(answer(OK)).isEqualTo("CALL ");

        assertThat(start(now)).isEmpty();
        assertThat(answer(OK)).isEqualTo("CALL 1");
    }

    @Test
    void recordsWithoutAKeyUseAllLanes() {
        use(new BatchRules(4, 0, 3, -1, 0, false, 0, true, true));
        for (int offset = 0; offset < 6; offset++) {
            plan.take(new Position(offset, 0), 1, null, now, new EventRecord("" + offset, now, new byte[1]), now);
        }
        assertThat(start(now)).hasSize(3);
    }

    @Test
    void recordsWithAnEmptyKeyKeepTheirOrder() {
        use(new BatchRules(4, 0, 3, -1, 0, false, 0, true, true));
        for (int offset = 0; offset < 6; offset++) {
            plan.take(new Position(offset, 0), 1, "", now, new EventRecord("" + offset, now, new byte[1]), now);
        }
        assertThat(start(now)).hasSize(1);
    }

    @Test
    void aRetryWaitsUntilItsAttemptIsStored() {
        take(0);
        var unused = answer(ERROR);

        assertThat(start(now + 60_000)).isEmpty();
        assertThat(next().attempts()).isEqualTo(1);
    }

    @Test
    void anUnreachableHandlerUsesUpNoRetries() {
        use(new BatchRules(4, 0, 1, 0, 0, true, 0, true, true));
        take(0, 1);

        assertThat(List.of(answer(StepResult.deferred("refused")), answer(StepResult.deferred("refused"))))
                .containsOnly("CALL 01");
        assertThat(plan.stall(now))
                .contains(new Stall(
                        Stall.Cause.DESTINATION, now - 1000, "at the batch of 2 records from 0 to 1, refused"));
    }

    @Test
    void aStallNamesTheFailedBatchAndNotTheRecordsBehindIt() {
        use(new BatchRules(4, 0, 1, 5, 0, false, 0, true, true));
        take(0, 1, 2);
        var unused = answer(ERROR);
        take(3);

        assertThat(plan.stall(now).orElseThrow().reason()).startsWith("at the batch of 3 records from 0 to 2, ");
    }

    @Test
    void aFailingDestinationBlocksTheShardAndKeepsTheHandlersError() {
        use(new BatchRules(4, 0, 1, 0, 0, false, 0, true, true));
        take(0);

        assertThat(List.of(answer(ERROR), answer(StepResult.deferred("no bucket"))))
                .containsExactly("CALL 0", "GIVE_UP 0");
        assertThat(plan.stall(now).orElseThrow().reason()).endsWith("no bucket");
        assertThat(next().failure()).isEqualTo("boom");
    }

    @Test
    void aBatchWaitsForItsWindowUnlessItIsFull() {
        use(new BatchRules(3, 5000, 1, -1, 0, false, 0, true, true));
        take(0, 1, 2, 3);

        assertThat(answer(OK)).isEqualTo("CALL 012");
        assertThat(start(now + 3999)).isEmpty();
        assertThat(start(now + 4000)).hasSize(1);
    }

    @Test
    void aCallHasAtMostSixMegabytes() {
        for (int offset = 0; offset < 4; offset++) {
            plan.take(
                    new Position(offset, 0),
                    1,
                    "key",
                    now,
                    new EventRecord("" + offset, now, new byte[2_000_000]),
                    now);
        }

        assertThat(answer(OK)).isEqualTo("CALL 01");
    }

    @Test
    void onlyRecordsBeyondTheMaximumAgeExpire() {
        use(new BatchRules(4, 0, 1, -1, 60_000, false, 0, true, true));
        take(0, 1);
        now += 59_500;
        take(2);

        assertThat(List.of(answer(OK), answer(OK))).containsExactly("EXPIRE 01", "CALL 2");
    }

    @Test
    void neitherABatchWindowNorAPauseGrowsWhenTheTimeGoesBack() {
        use(new BatchRules(4, 5000, 1, -1, 0, false, 0, true, true));
        take(0);
        now -= 100_000;
        assertThat(answer(ERROR)).isEqualTo("CALL 0");
        now -= 100_000;
        assertThat(answer(OK)).isEqualTo("CALL 0");
    }

    @Test
    void recordsThatTheStreamNoLongerHasCountAsExpired() {
        take(10, 11, 12);
        use(
                new BatchRules(4, 0, 1, -1, 0, false, 0, true, true),
                plan.snapshot().progress());
        take(20);

        assertThat(answer(OK)).isEqualTo("CALL 20");
        assertThat(plan.snapshot().progress().getCounts())
                .isEqualTo(RecordCounts.newBuilder()
                        .setRead(11)
                        .setExpired(10)
                        .setDelivered(1)
                        .build());
    }

    @Test
    void theOffsetsThatARestoreSkipsAreNotCountedAsRecords() {
        take(10, 11 + (int) RestoreInfo.MIN_SKIPPED_OFFSETS);

        assertThat(plan.snapshot().progress().getCounts())
                .isEqualTo(RecordCounts.newBuilder().setRead(2).build());
    }

    @Test
    void aWindowClosesByTheClockOnlyAtTheEndOfTheShard() {
        use(new BatchRules(4, 0, 1, -1, 0, false, 10_000, true, true));
        take(0);
        var unused = answer(StepResult.done(Optional.of("7")));

        assertThat(start(now + 60_000)).isEmpty();
        plan.caughtUp(true);
        assertThat(start(now + 9000)).isEmpty();
        assertThat(start(now + 11_000).get(0).window()).contains(new Window(1_000_000, 1_010_000, "7"));
    }

    @Test
    void aWindowEndsWhenTheTimeGoesBack() {
        use(new BatchRules(4, 0, 1, -1, 0, false, 10_000, true, true));
        take(0);
        now -= 100_000;
        take(1);

        assertThat(List.of(answer(OK), answer(OK))).containsExactly("CALL 0", "CALL ");
        assertThat(next().window().orElseThrow().startMillis()).isEqualTo(900_000);
    }

    @Test
    void aStateThatIsTooLargeEndsItsWindowEarly() {
        use(new BatchRules(1, 0, 1, -1, 0, false, 900_000, true, true));
        take(0, 1);

        assertThat(List.of(answer(StepResult.done(Optional.of("1".repeat(70_000)))), answer(OK)))
                .containsExactly("CALL 0", "CALL ");
        assertThat(next().window().orElseThrow().state()).isEqualTo("{}");
    }
}
