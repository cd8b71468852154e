package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.delivery.destination.postgres.PostgresDestination;
import io.millrace.delivery.format.Decoder;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.retry.ErrorRetry;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.Tool;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointException;
import io.millrace.workers.http.EndpointRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One shard, its error output in memory, and a real database that rejects negative numbers. */
@Needs(Tool.POSTGRESQL)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PostgresDeliveryIT {

    private final EndpointCalls loopback = new EndpointCalls() {
        @Override
        public EndpointAnswer call(Endpoint endpoint, EndpointRequest request) {
            throw new UnsupportedOperationException();
        }

        @Override
        public List<InetAddress> addresses(URI url) {
            return List.of(InetAddress.getLoopbackAddress());
        }

        @Override
        public void closeLater(Duration delay, Runnable close) {
            close.run();
            afterCommit.run();
        }
    };

    private LocalPostgres postgres;
    private SimulatedEnvironment environment;
    private TestShard shard;
    private Delivery.Builder delivery;
    private List<RecordStep> processors;
    private Runnable afterCommit;

    @BeforeAll
    void start() {
        postgres = new LocalPostgres();
    }

    @AfterAll
    void stop() {
        postgres.close();
    }

    @BeforeEach
    void reset() {
        postgres.sql("DROP TABLE IF EXISTS t, millrace_batches;"
                + " CREATE TABLE t (id int UNIQUE, n int CONSTRAINT positive CHECK (n >= 0));"
                + " CREATE TABLE millrace_batches (id text PRIMARY KEY, delivery text NOT NULL, first_record text NOT NULL,"
                + " rejected jsonb, loaded_at timestamptz NOT NULL DEFAULT now(), last_record text)");
        environment = new SimulatedEnvironment(1);
        shard = new TestShard(0);
        shard.calls = loopback;
        processors = List.of();
        afterCommit = () -> {};
        delivery = Delivery.newBuilder().setName("d").setId("first");
        delivery.getSchemaBuilder().setColumns("id int, n int");
        delivery.getSpecBuilder()
                .setFormat(RecordFormat.FORMAT_JSON)
                .getHttpBuilder()
                .setUrl(postgres.url())
                .setSizeMib(1)
                .getPostgresBuilder()
                .setName("t")
                .setUser(LocalPostgres.USER);
        delivery.getSpecBuilder().getHttpBuilder().getFailedBuilder().setBucket("archive");
    }

    private Target target() {
        return new Target(
                "d",
                delivery.getId(),
                "arn",
                processors,
                new PostgresDestination().route(delivery.build(), "arn", LocalPostgres.PASSWORD));
    }

    private void put(String... payloads) {
        Stream.of(payloads)
                .forEach(it -> shard.records.add(TestShard.record(shard.records.size(), 0, it.replace('\'', '"'))));
    }

    /** A new holder sends the next records as one batch. */
    private void deliver(int count) {
        deliver(count, Steps.NONE);
    }

    private void deliver(int count, Steps steps) {
        ShardDelivery holder = shard.hold(environment, target(), steps, 1 << 20);
        List<ConsumerRecord> records = shard.unread().subList(0, count);
        assertThat(records).allMatch(holder::take);
        holder.cutEarly();
        holder.abandon();
    }

    /** The backup has all records, and no checkpoint. */
    private void restore(long backupMillis) {
        shard.checkpoint = null;
        shard.overlap = Overlap.of(new RestoreInfo("id", backupMillis, Long.MAX_VALUE), 1);
    }

    /** Returns the number of records that remain in the error output. */
    private long retryErrors() {
        long left = 0;
        shard.overlap = Overlap.NONE;
        ErrorRetry retry = shard.retry(environment, target(), Steps.NONE);
        for (var next = retry.next("s", "");
                next.isPresent();
                next = retry.next("s", next.get().object())) {
            left += next.get().left();
        }
        return left;
    }

    private void loseTheNextResponse() {
        afterCommit = () -> {
            afterCommit = () -> {};
            throw new EndpointException(EndpointException.Kind.REFUSED, "the response to the commit was lost");
        };
    }

    /** The first transaction of a retry only reads the positions. */
    private void loseTheResponseToARetry() {
        afterCommit = this::loseTheNextResponse;
    }

    /** Leaves the ledger as a version before level 10 would have written it: without the delivery's ID, and with one row for each batch. */
    private void ageLedger() {
        postgres.sqlAsAdmin("DELETE FROM millrace_batches WHERE id LIKE 'end/%' OR id LIKE 'record/%';"
                + " DO $$ BEGIN UPDATE millrace_batches SET last_record = split_part(last_record, '/', 2);"
                + " EXCEPTION WHEN undefined_column THEN NULL; END $$");
    }

    private void acceptEverything() {
        postgres.sql("ALTER TABLE t DROP CONSTRAINT positive");
    }

    private String rows() {
        return postgres.sql("SELECT string_agg(n::text, ',' ORDER BY n) FROM t");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRejectedChangeIsNotAppliedAfterLaterOnesWhereverARestoredBatchEnds(boolean isOldLedger) {
        delivery.getSpecBuilder().getHttpBuilder().getPostgresBuilder().addKeyColumns("id");
        put("{'id':1,'n':-1}", "{'id':1,'n':1}", "{'id':2,'n':2}");
        deliver(1);
        deliver(1);
        acceptEverything();

        if (isOldLedger) {
            ageLedger();
        }
        restore(1);
        deliver(1);
        deliver(2);
        assertThat(rows()).isEqualTo("1,2");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecordThatWasRejectedBeforeARestoreIsLoadedOnce(boolean isRejectedAgain) {
        put("{'n':0}", "{'n':-1}", "{'n':2}");
        deliver(3);
        if (!isRejectedAgain) {
            acceptEverything();
        }

        restore(1);
        deliver(1);
        deliver(2);
        if (isRejectedAgain) {
            acceptEverything();
        }
        assertThat(retryErrors()).isZero();
        assertThat(rows()).isEqualTo("-1,0,2");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLostRetryStopsFurtherOnesUntilItIsAccepted(boolean isInterrupted) {
        put("{'n':-1}", "{'n':-2}");
        deliver(1);
        assertThat(retryErrors()).isOne();
        acceptEverything();
        postgres.sql("DROP TABLE IF EXISTS old; CREATE TABLE old AS TABLE millrace_batches");
        if (isInterrupted) {
            loseTheResponseToARetry();
            assertThat(retryErrors()).isOne();
        }
        assertThat(retryErrors()).isZero();
        assertThat(rows()).isEqualTo("-1");

        postgres.sql("TRUNCATE t, millrace_batches; INSERT INTO millrace_batches TABLE old;"
                + " ALTER TABLE t ADD CONSTRAINT positive CHECK (n >= 0)");
        deliver(1);
        acceptEverything();
        assertThatThrownBy(this::retryErrors)
                .hasMessageContaining("has lost what retry-errors has delivered: 1 record of ")
                .hasMessageNotContaining("more of");
        new LossConsent(shard.store, target(), "s").give(1);
        assertThat(retryErrors()).isZero();
        assertThat(rows()).isEqualTo("-2");
    }

    /** Deletes the delivery, and creates one of its name that starts at the oldest record. */
    private void recreate(String id) {
        delivery.setId(id);
        shard.checkpoint = null;
        shard.overlap = Overlap.NONE;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anInheritedErrorThatARestoredClusterHasLoadedIsNotRepeated(boolean isDeadLetter) {
        processors = List.of(RecordStep.function("clean", 0, 1));
        put("{'n':-1}", "{'n':1}");
        shard.function.failures = isDeadLetter ? 1 : 0;
        deliver(2);
        acceptEverything();
        restore(1);
        deliver(2);
        assertThat(rows()).isEqualTo("-1,1");

        recreate("second");
        assertThat(retryErrors()).isZero();
        assertThat(rows()).isEqualTo("-1,1");
    }

    @Test
    void anInheritedErrorInTwoFilesIsLoadedOnceAlthoughItHasFailedAgain() {
        put("{'n':-1}");
        deliver(1);
        restore(1);
        deliver(1);
        recreate("second");
        assertThat(retryErrors()).isEqualTo(2);
        acceptEverything();
        assertThat(shard.retry(environment, target(), Steps.NONE).next("s", "").orElseThrow())
                .returns(1L, ErrorRetry.Outcome::delivered);

        recreate("third");
        assertThat(retryErrors()).isZero();
        assertThat(rows()).isEqualTo("-1");
    }

    @Test
    void anInheritedErrorThatTheNewDeliveryHasLoadedIsNotRepeated() {
        put("{'n':-1}");
        deliver(1);
        acceptEverything();

        recreate("second");
        deliver(1);
        assertThat(retryErrors()).isZero();
        assertThat(rows()).isEqualTo("-1");
    }

    @Test
    void whatAFormerDeliveryHasLoadedHidesNoErrorOfTheNewOne() {
        put("{'n':1}");
        deliver(1);
        postgres.sql("TRUNCATE t; ALTER TABLE t DROP CONSTRAINT positive, ADD CONSTRAINT positive CHECK (n > 1)");

        recreate("second");
        deliver(1);
        acceptEverything();
        assertThat(retryErrors()).isZero();
        assertThat(rows()).isEqualTo("1");
    }

    @Test
    void aRetryWhoseResponseIsLostRepeatsNoRow() {
        put("{'n':1}{'n':2}", "never JSON");
        deliver(2);
        processors = List.of(new RecordStep(RecordStep.Kind.SPLIT_JSON, ""));

        loseTheResponseToARetry();
        assertThat(retryErrors()).isEqualTo(3);
        assertThat(rows()).isEqualTo("1,2");
        assertThat(retryErrors()).isOne();
        assertThat(rows()).isEqualTo("1,2");
    }

    @Test
    void aTransformedRecordIsNotDecodedAgain() {
        processors = List.of(RecordStep.function("clean", 0, 1));
        AtomicInteger decoded = new AtomicInteger();
        Target target = target().decoding(RecordStep.decode(""), (record, step) -> {
            decoded.incrementAndGet();
            return new Decoder.Decoded(record, null);
        });
        put("{'n':1}");
        shard.function.failures = 1;
        ShardDelivery holder = shard.hold(environment, target, Steps.NONE, 1 << 20);
        assertThat(shard.records).allMatch(holder::take);
        holder.cutEarly();

        assertThat(shard.retry(environment, target, Steps.NONE).next("s", "").orElseThrow())
                .returns(1L, ErrorRetry.Outcome::delivered);
        assertThat(rows()).isEqualTo("1");
        assertThat(decoded).hasValue(1);
    }

    @Test
    void aRecordThatOnlyTheNextHolderCanTransformIsRetried() {
        processors = List.of(RecordStep.function("clean", 0, 1));
        put("{'n':0}", "{'n':1}");
        shard.function.failures = 1;
        loseTheNextResponse();
        deliver(2);
        assertThat(rows()).isEqualTo("1");

        deliver(2);
        assertThat(retryErrors()).isZero();
        assertThat(rows()).isEqualTo("0,1");
    }

    @Test
    void aRecordThatOnlyTheNextHolderCanConvertIsRetriedWithAllItsParts() {
        processors = List.of(new RecordStep(RecordStep.Kind.SPLIT_JSON, ""));
        put("{'n':0}", "{'n':1}".repeat(100));
        loseTheNextResponse();
        ShardDelivery small = shard.hold(environment, target(), Steps.NONE, 20_000);
        assertThat(shard.records).allMatch(small::take);
        small.cutEarly();
        small.abandon();
        assertThat(rows()).isEqualTo("0");

        deliver(2);
        assertThat(rows()).isEqualTo("0");
        assertThat(retryErrors()).isZero();
        assertThat(rows()).isEqualTo("0" + ",1".repeat(100));
    }

    @Test
    void restoredRecordsAreLoadedOnceAlthoughTheNewClusterHasAnEarlierClock() {
        put("{'n':0}", "{'n':1}", "{'n':2}");
        deliver(2);
        shard.checkpoint = null;
        shard.overlap = Overlap.of(new RestoreInfo("id", 1, 2), 1);

        deliver(3);

        assertThat(rows()).isEqualTo("0,1,2");
    }

    /** The error line does not say which part it has, so the retry takes it for the first one, which is loaded. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFailedPartOfASplitRecordIsRetriedInARestoredCluster(boolean isRecordRestored) {
        processors = List.of(new RecordStep(RecordStep.Kind.SPLIT_JSON, ""), RecordStep.function("clean", 0, 1));
        shard.overlap = Overlap.of(new RestoreInfo("id", 1, 2), isRecordRestored ? 1 : 3);
        shard.function.garbles = true;
        put("{'n':0}{'n':1,'garble':true}");
        deliver(1);
        assertThat(rows()).isEqualTo("0");

        shard.function.garbles = false;
        ErrorRetry retry = shard.retry(environment, target(), Steps.NONE);
        assertThat(retry.next("s", "").orElseThrow()).returns(1L, ErrorRetry.Outcome::delivered);
        assertThat(rows()).isEqualTo("0,1");
    }

    @Test
    void aRetryCoversNoRecordBetweenItsOwn() {
        put("{'n':0}{'n':1}", "{'n':-1}", "{'n':2}{'n':3}");
        deliver(3);
        processors = List.of(new RecordStep(RecordStep.Kind.SPLIT_JSON, ""));
        assertThat(retryErrors()).isOne();

        restore(1);
        deliver(3);
        acceptEverything();
        assertThat(retryErrors()).isZero();
        assertThat(rows()).isEqualTo("-1,0,1,2,3");
    }

    @Test
    void aDeliveryThatHadTheNameAfterTheBackupDoesNotCount() {
        put("{'n':0}", "{'n':1}");
        postgres.sql("CREATE TABLE other (id int, n int)");
        delivery.setId("second")
                .getSpecBuilder()
                .getHttpBuilder()
                .getPostgresBuilder()
                .setName("other");
        deliver(2);

        delivery.setId("first")
                .getSpecBuilder()
                .getHttpBuilder()
                .getPostgresBuilder()
                .setName("t");
        restore(1);
        deliver(2);
        assertThat(rows()).isEqualTo("0,1");
    }

    /** A restored cluster can itself be backed up before it has sent the records again. */
    @Test
    void batchesFromLongBeforeTheBackupCount() {
        put("{'n':0}", "{'n':1}");
        deliver(1);
        deliver(1);
        postgres.sql("UPDATE millrace_batches SET loaded_at = to_timestamp(10)");

        restore(Duration.ofDays(1).toMillis());
        deliver(2);
        assertThat(rows()).isEqualTo("0,1");
    }

    @Test
    void theErrorsOfTheLostClusterHideNoNewOnes() {
        put("{'n':-1}", "{'n':-2}", "{'n':-3}");
        deliver(2);
        postgres.sql("ALTER TABLE t DROP CONSTRAINT positive, ADD CONSTRAINT positive CHECK (n > -3)");

        restore(1);
        deliver(3);
        acceptEverything();
        assertThat(retryErrors()).isZero();
        assertThat(rows()).isEqualTo("-3,-2,-1");
    }

    @Test
    void theErrorsOfTheLostClusterDoNotShowThatALongerBatchWasSent() {
        put("{'n':-1}", "{'n':1}");
        deliver(1);

        restore(1);
        deliver(2, () -> {
            if (shard.prepared != null) {
                throw new IllegalStateException("the server has crashed");
            }
        });
        assertThat(rows()).isEmpty();
        deliver(2);
        assertThat(rows()).isEqualTo("1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRowThatTheNextHolderCannotTransformIsNotRetried(boolean isRestored) {
        processors = List.of(RecordStep.function("clean", 0, 1));
        put("{'n':0}", "{'n':1}", "{'n':2}");
        shard.function.failures = 1;
        if (!isRestored) {
            loseTheNextResponse();
        }
        deliver(3);
        assertThat(rows()).isEqualTo("1,2");
        if (isRestored) {
            restore(1);
        }

        shard.function.failures = 2;
        deliver(3);
        assertThat(shard.function.failures).isZero();
        assertThat(retryErrors()).isZero();
        assertThat(rows()).isEqualTo("0,1,2");
    }

    @Test
    void aRecordOfWhichOnlySomePartsWereLoadedStaysADeadLetter() {
        processors = List.of(new RecordStep(RecordStep.Kind.SPLIT_JSON, ""));
        put("{'n':1}".repeat(100) + "{'n':-1}");
        loseTheNextResponse();
        deliver(1);

        ShardDelivery small = shard.hold(environment, target(), Steps.NONE, 20_000);
        assertThat(shard.records).allMatch(small::take);
        assertThat(shard.store.lines()).singleElement().asString().contains("delivery.memory");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFrozenHolderAppliesNoChangeThatItsSuccessorHasPassed(boolean isCompacted) {
        delivery.getSpecBuilder().getHttpBuilder().getPostgresBuilder().addKeyColumns("id");
        processors = List.of(RecordStep.function("clean", 0, 1));
        put("{'id':1,'n':1}", "{'id':1,'n':2}");
        AtomicBoolean hasFrozen = new AtomicBoolean();
        deliver(1, () -> {
            if (!shard.function.asked.isEmpty() && !hasFrozen.getAndSet(true)) {
                if (isCompacted) {
                    shard.records.remove(0);
                } else {
                    shard.function.failures = 1;
                }
                deliver(shard.records.size());
                assertThat(rows()).isEqualTo("2");
            }
        });
        assertThat(hasFrozen).isTrue();
        assertThat(shard.unread()).isEmpty();
        assertThat(rows()).isEqualTo("2");
    }

    @Test
    void aFrozenHolderLoadsNoDeadLetterWhoseStagedCopyItsSuccessorHasDeleted() {
        processors = List.of(RecordStep.function("clean", 0, 1));
        put("{'n':1}");
        shard.function.failures = 1;
        deliver(1, () -> {
            if (shard.store.list("", "", 10).stream().anyMatch(target()::isError)) {
                throw new IllegalStateException("the server has crashed");
            }
        });

        AtomicInteger steps = new AtomicInteger();
        deliver(1, () -> {
            boolean hasJustPrepared = steps.incrementAndGet() == 2;
            if (hasJustPrepared) {
                deliver(1);
            }
        });
        assertThat(shard.unread()).isEmpty();
        assertThat(rows()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLedgerThatCannotGetItsColumnHidesNoRestoredRecord(boolean isOldLedger) {
        postgres.sqlAsAdmin("ALTER TABLE millrace_batches DROP COLUMN last_record, OWNER TO CURRENT_USER;"
                + " GRANT SELECT, INSERT, UPDATE ON millrace_batches TO " + LocalPostgres.USER);
        try {
            put("{'n':0}", "{'n':1}", "{'n':2}", "{'n':3}", "{'n':4}", "{'n':5}");
            deliver(2);
            deliver(1);

            if (isOldLedger) {
                ageLedger();
            }
            restore(1);
            deliver(1);
            deliver(1);
            for (int count : new int[] {2, 2}) {
                loseTheNextResponse();
                deliver(count);
                deliver(count);
            }
            assertThat(shard.unread()).isEmpty();
            assertThat(rows()).isEqualTo("0,1,2,3,4,5");
        } finally {
            postgres.sqlAsAdmin("DROP TABLE millrace_batches");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBatchThatAnOldVersionPreparedIsLoadedOnce(boolean wasCommitted) {
        put("{'n':0}", "{'n':1}", "{'n':2}");
        loseTheNextResponse();
        deliver(2);
        assertThat(shard.prepared).isNotNull();
        ageLedger();
        if (!wasCommitted) {
            postgres.sql("TRUNCATE t, millrace_batches");
        }

        deliver(2);
        deliver(1);
        assertThat(shard.unread()).isEmpty();
        assertThat(rows()).isEqualTo("0,1,2");
    }

    /** Without staged files, the next holder knows only the objects in the error output. */
    @Test
    void theDeadLettersOfAFunctionSurviveACrashAfterRejectedRowsWereWritten() throws IOException {
        processors = List.of(new RecordStep(RecordStep.Kind.SPLIT_JSON, ""), RecordStep.function("clean", 0, 1));
        put("{'n':0}", "{'n':-1}", "never JSON");
        shard.function.failures = 1;
        deliver(3, () -> {
            if (shard.store.lines().stream().anyMatch(line -> line.contains("RowRejected"))) {
                throw new IllegalStateException("the server has crashed");
            }
        });
        shard.unstage();

        deliver(3);
        acceptEverything();
        assertThat(retryErrors()).isOne();
        assertThat(rows()).isEqualTo("-1,0");
    }
}
