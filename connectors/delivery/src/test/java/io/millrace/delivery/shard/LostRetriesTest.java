package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.client.ConsumerRecord;
import io.millrace.delivery.destination.Positions;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.format.RetryCommit;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointCalls;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.iceberg.TableMetadata;
import org.junit.jupiter.api.Test;

/** An Iceberg catalog loses commits of {@code retry-errors}. */
class LostRetriesTest {

    private static final String LOSS = "the table has lost what retry-errors has delivered: ";

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private TestLake lake = new TestLake("id tinyint");
    private Runnable storeStep = () -> {};
    private Runnable afterCommit = () -> {};
    private long offset;

    private TestLake.Server server() {
        environment.runFor(Duration.ofMillis(1)); // Only time makes the file names of simulated servers differ.
        EndpointCalls calls = (endpoint, request) -> {
            EndpointAnswer answer = lake.catalog.call(endpoint, request);
            if (!request.isGet()) {
                afterCommit.run();
            }
            return answer;
        };
        return lake.server(environment, calls, () -> storeStep.run(), Runnable::run, 64 << 20);
    }

    /** Commits a record that the column cannot hold. */
    private void reject(long id) {
        TestLake.Server server = server();
        server.sink().create();
        ConsumerRecord record =
                TestLake.record(0, ++offset, 0, environment.time().wallMillis(), "{\"id\":" + id + "}");
        RecordConverter converter =
                new RecordConverter(server.parts(), List.of(), server.sink().open());
        server.sink()
                .append(List.of(
                        new TableSink.Segment(TableSink.Entry.of(record, converter.contents(record)), record, 0)));
    }

    /** Returns the version of the table that has the new type. */
    private TableMetadata widen(String type) {
        lake.columns("id " + type);
        server().sink().create();
        return lake.metadata();
    }

    private RetryCommits commits() {
        DeliveryParts parts = server().parts();
        return new RetryCommits(parts.store(), parts.target(), "s");
    }

    private void compare() {
        TableSink sink = server().sink();
        commits().require(sink.positions(Set.of()), () -> sink.positions(Set.of()));
    }

    private void resume() {
        DeliveryParts parts = server().parts();
        new LossConsent(parts.store(), parts.target(), "s")
                .give(environment.time().wallMillis());
    }

    private static Positions after(long retries) {
        return new Positions("table", Map.of(), Set.of(), retries);
    }

    @Test
    void aFurtherRetryWaitsForConsentAndTheNextLossNeedsItsOwn() {
        reject(1000);
        reject(2000);
        String first = lake.objects.keySet().stream()
                .filter(server().parts().target()::isError)
                .findFirst()
                .orElseThrow();
        reject(100_000);
        TableMetadata before = widen("smallint");
        assertThat(server().retryErrors()).isOne();
        compare();
        lake.goBackTo(before);

        before = widen("int");
        assertThatThrownBy(() -> server().retryErrors())
                .hasMessageContainingAll(LOSS + "1 record of ", "and 1 more of its commits", "delivery resume d");
        assertThat(lake.objects.values())
                .anyMatch(note -> new String(note, StandardCharsets.UTF_8).startsWith("1 record of " + first));
        resume();
        assertThat(server().retryErrors()).isZero();
        assertThat(lake.values("id")).containsExactly("100000");
        compare();

        lake.goBackTo(before);
        assertThatThrownBy(this::compare).hasMessageContaining(LOSS).hasMessageNotContaining("more of");
    }

    @Test
    void aRetryThatIsInterruptedAnywhereAndThenLostIsRepeatedOrReported() {
        boolean isInterrupted = true;
        int reported = 0;
        for (int failAt = 1; isInterrupted; failAt++) {
            lake = new TestLake("id tinyint");
            reject(1000);
            TableMetadata before = widen("int");
            AtomicInteger steps = new AtomicInteger(failAt);
            storeStep = () -> {
                if (steps.decrementAndGet() == 0) {
                    throw new ObjectStoreException("interrupted");
                }
            };
            isInterrupted = catchThrowable(() -> server().retryErrors()) != null;
            storeStep = () -> {};
            compare();
            lake.goBackTo(before);
            Throwable stall = catchThrowable(this::compare);
            if (stall == null) {
                assertThat(server().retryErrors()).isZero();
                assertThat(lake.values("id")).containsExactly("1000");
            } else {
                assertThat(stall).hasMessageContaining(LOSS);
                reported++;
            }
        }
        assertThat(reported).isGreaterThan(1);
    }

    @Test
    void aCommitThatIsLostAtOnceLeavesItsRecordsOpen() {
        reject(1000);
        TableMetadata before = widen("int");
        afterCommit = () -> lake.goBackTo(before);
        assertThatThrownBy(() -> server().retryErrors()).hasMessageContaining("does not show the commit");
        afterCommit = () -> {};
        assertThat(server().retryErrors()).isZero();
        assertThat(lake.values("id")).containsExactly("1000");
    }

    @Test
    void aReplacedTableOwesNothing() {
        reject(1000);
        widen("smallint");
        assertThat(server().retryErrors()).isZero();
        lake.catalog.tables.dropTable(TestLake.NAME, false);
        reject(100_000);
        widen("int");
        assertThat(server().retryErrors()).isZero();
        assertThat(lake.values("id")).containsExactly("100000");
    }

    @Test
    void aRetryThatOvertakesAComparisonIsNoLoss() {
        commits().note(new RetryCommit("table", 1, "a"));
        assertThat(commits().areIn(after(0))).isFalse();
        commits().require(after(0), () -> after(1));
    }

    @Test
    void aRetryThatHasNotNotedItsCommitHidesNoLaterOne() {
        commits().note(new RetryCommit("table", 2, "b"));
        assertThatThrownBy(() -> commits().require(after(0), () -> after(0))).hasMessageContaining("and 1 more");
        commits().note(new RetryCommit("table", 1, "a"));
        assertThat(commits().areIn(after(2))).isTrue();
    }

    @Test
    void anErrorOutputWithoutTheEarlierNotesGetsOnlyTheLatest() {
        commits().note(new RetryCommit("table", 10_000, "a"));
        assertThat(lake.objects).hasSize(101);
        assertThat(commits().areIn(after(9_899))).isFalse();
        assertThat(commits().areIn(after(10_000))).isTrue();
    }

    @Test
    void aRetryThatGetsTheNumberOfALostOneDoesNotHideIt() {
        commits().note(new RetryCommit("table", 1, "a"));
        commits().note(new RetryCommit("table", 1, "b"));
        assertThatThrownBy(() -> commits().require(after(1), () -> after(1)))
                .hasMessageContaining(LOSS + "either a or b");
    }
}
