package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Warehouse;
import io.millrace.delivery.destination.postgres.Database;
import io.millrace.delivery.destination.redshift.RedshiftDestination;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.FailedRecord;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.retry.ErrorListing;
import io.millrace.delivery.retry.ErrorRetry;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.ObjectCompression;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.RedshiftStandIn;
import io.millrace.testkit.RedshiftStandIn.Fault;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.Tool;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointRequest;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** One shard, a store in memory, and the stand-in for Redshift. */
@Needs(Tool.POSTGRESQL)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RedshiftDeliveryIT {
    private static final String PREFIX = "it's\\here/";
    private static final EndpointCalls LOOPBACK = new EndpointCalls() {
        @Override
        public EndpointAnswer call(Endpoint endpoint, EndpointRequest request) {
            throw new UnsupportedOperationException();
        }

        @Override
        public List<InetAddress> addresses(URI url) {
            return List.of(InetAddress.getLoopbackAddress());
        }
    };

    private LocalPostgres postgres;
    private RedshiftStandIn redshift;
    private SimulatedEnvironment environment;
    private volatile TestShard shard;
    private Delivery.Builder delivery;
    private List<RecordStep> processors;
    private int deliveries;

    @BeforeAll
    void start() throws IOException {
        postgres = new LocalPostgres();
        redshift = new RedshiftStandIn(
                postgres,
                path -> Optional.ofNullable(shard.store.files.get(path.replaceFirst("^archive/", "")))
                        .orElseThrow(() -> new IOException(path)));
    }

    @AfterAll
    void stop() throws IOException {
        postgres.close();
        redshift.close();
    }

    @BeforeEach
    void reset() {
        postgres.sql("DROP TABLE IF EXISTS t; CREATE TABLE t (n int, note text)");
        redshift.beforeLoad(() -> Fault.NONE);
        environment = new SimulatedEnvironment(1);
        shard = new TestShard(3);
        shard.calls = LOOPBACK;
        processors = List.of();
        delivery = Delivery.newBuilder().setName("d").setId("id" + deliveries++);
        delivery.getSpecBuilder().setFormat(io.millrace.proto.api.v1.RecordFormat.FORMAT_JSON);
        http().setUrl(redshift.url())
                .setRoleArn(RedshiftStandIn.ROLE)
                .setRetrySeconds(60)
                .getFailedBuilder()
                .setBucket("archive")
                .setCompression(ObjectCompression.COMPRESSION_GZIP)
                .getNamesBuilder()
                .setPrefix(PREFIX);
        http().getRedshiftBuilder()
                .setName("public.t")
                .setUser(LocalPostgres.USER)
                .setCopyOptions("json 'auto' gzip;");
        warehouse().check(LOOPBACK, "s3://archive");
    }

    private HttpDestination.Builder http() {
        return delivery.getSpecBuilder().getHttpBuilder();
    }

    private Target target() {
        return new Target(
                "d",
                delivery.getId(),
                "arn",
                processors,
                new RedshiftDestination().route(delivery.build(), "arn", LocalPostgres.PASSWORD));
    }

    private Warehouse warehouse() {
        return ((Output.Staged) target().output()).warehouse();
    }

    private void deliver(Steps steps) {
        ShardDelivery holder = shard.hold(environment, target(), steps, 1 << 20);
        shard.unread().forEach(holder::take);
        holder.cutEarly();
    }

    private ErrorRetry.Outcome retry() {
        return shard.retry(environment, target(), Steps.NONE).next("s", "").orElseThrow();
    }

    private String rows() {
        return postgres.sql("SELECT string_agg(n::text, ',' ORDER BY n) FROM t");
    }

    private void faults(Fault... faults) {
        Queue<Fault> left = new ConcurrentLinkedQueue<>(List.of(faults));
        redshift.beforeLoad(() -> Objects.requireNonNullElse(left.poll(), Fault.NONE));
    }

    @Test
    void aHolderMayFreezeAfterAnyStepWhileAnotherTakesOver() {
        int step = 0;
        AtomicInteger left = new AtomicInteger();
        do {
            reset();
            left.set(++step);
            deliver(() -> {
                if (left.decrementAndGet() == 0) {
                    shard.records.add(TestShard.record(5, 0, "{\"n\": 3}"));
                    deliver(Steps.NONE);
                }
            });
            assertThat(rows()).as("step %d", step).isEqualTo(left.get() > 0 ? "0,1,2" : "0,1,2,3");
        } while (left.get() <= 0);
        assertThat(step).isGreaterThan(10);
    }

    @Test
    void aRangeThatAnOldVersionPreparedWithoutACopyIsLoadedOnce() throws IOException {
        processors = List.of(RecordStep.function("clean", 0, 1 << 20));
        faults(Fault.LOST_RESPONSE);
        deliver(Steps.NONE);
        assertThat(rows()).isEqualTo("0,1,2");
        shard.unstage();

        shard.function.failures = 1;
        deliver(Steps.NONE);

        assertThat(rows()).isEqualTo("0,1,2");
        assertThat(shard.unread()).isEmpty();
        assertThat(shard.retry(environment, target(), Steps.NONE).next("s", "")).isEmpty();
    }

    @Test
    void lostMessagesAndConflictsAreRetried() {
        faults(Fault.LOST_REQUEST, Fault.SERIALIZATION_FAILURE, Fault.LOST_RESPONSE, Fault.LOST_RESPONSE);
        deliver(Steps.NONE);
        environment.runFor(Duration.ofMinutes(2));
        assertThat(rows()).isEqualTo("0,1,2");
        assertThat(shard.count("millrace_delivery_retries_total")).isEqualTo(4);
        assertThat(shard.count("millrace_delivery_records_total")).isEqualTo(3);
        assertThat(shard.store.tries)
                .as("writes of the object and its manifest")
                .isEqualTo(2);
    }

    @Test
    void twoLoadsOfOneObjectAtOnceStoreItOnce() throws SQLException {
        shard.store.files.put("data", "{\"n\": 7}".getBytes(StandardCharsets.UTF_8));
        Warehouse warehouse = warehouse();
        shard.store.files.put("manifest", warehouse.manifest("archive", "data"));
        List<CompletableFuture<Void>> loads;
        try (Connection blocker =
                DriverManager.getConnection("jdbc:" + postgres.url(), LocalPostgres.USER, LocalPostgres.PASSWORD)) {
            blocker.setAutoCommit(false);
            Database.execute(blocker, "LOCK t");
            loads = Stream.generate(() -> CompletableFuture.runAsync(
                            () -> warehouse.load(LOOPBACK, new UUID(1, 1), "archive", "manifest", Compression.NONE),
                            task -> new Thread(task).start()))
                    .limit(2)
                    .toList();
            Await.until(
                    "both loads wait",
                    () -> postgres.sql("SELECT count(*) FROM pg_locks WHERE NOT granted")
                            .equals("2"));

            // Another delivery in the same schema does not wait with them.
            postgres.sql("CREATE TABLE other (n int)");
            delivery.setId("other");
            http().getRedshiftBuilder().setName("other");
            warehouse().check(LOOPBACK, "s3://archive");
            deliver(Steps.NONE);
            assertThat(postgres.sql("SELECT count(*) FROM other")).isEqualTo("3");
        }
        loads.forEach(CompletableFuture::join);
        assertThat(rows()).isEqualTo("7");
    }

    /** Returns shards with the rows 0, 1 and so on, which share a store and have ended their ranges. */
    private List<TestShard> stageShards(int count, IntFunction<String> value) {
        List<TestShard> shards = new ArrayList<>();
        for (int n = 0; n < count; n++) {
            TestShard other = new TestShard(0);
            other.records.add(TestShard.record(n, 0, "{\"n\": " + value.apply(n) + "}"));
            other.sink = shard.store;
            other.calls = LOOPBACK;
            shards.add(other);
        }
        takeOver(shards);
        return shards;
    }

    /** Gives the shards to a new server. */
    private void takeOver(List<TestShard> shards) {
        LoadQueue queue = new LoadQueue(Runnable::run, environment.timers(), LoadQueue.LINGER);
        for (TestShard each : shards) {
            each.loads = queue;
            ShardDelivery holder = each.hold(environment, target(), Steps.NONE, 1 << 20);
            each.unread().forEach(holder::take);
            holder.cutEarly();
        }
    }

    private static String numbers(IntStream numbers) {
        return numbers.mapToObj(Integer::toString).collect(Collectors.joining(","));
    }

    @Test
    void oneCopyLoadsTheObjectsOfAllShards() {
        AtomicInteger copies = new AtomicInteger();
        redshift.beforeLoad(() -> {
            copies.incrementAndGet();
            return Fault.NONE;
        });
        List<TestShard> shards = stageShards(32, Integer::toString);
        environment.runFor(Duration.ofSeconds(2));

        assertThat(rows()).isEqualTo(numbers(IntStream.range(0, 32)));
        assertThat(copies).hasValue(1);
        assertThat(shards).allMatch(each -> each.unread().isEmpty());
    }

    @Test
    void rowsAreLoadedOnceWhenOtherServersCombineTheirObjectsDifferently() {
        List<TestShard> shards = stageShards(8, Integer::toString);
        // The first server commits the first half, but loses all shards before it learns that.
        takeOver(shards.subList(4, 8));
        AtomicInteger attempts = new AtomicInteger();
        redshift.beforeLoad(() -> attempts.getAndIncrement() == 0 ? Fault.LOST_RESPONSE : Fault.LOST_REQUEST);
        environment.runFor(LoadQueue.LINGER.plusMillis(1));
        assertThat(rows()).isEqualTo("0,1,2,3");

        faults(Fault.SERIALIZATION_FAILURE);
        takeOver(List.of(shards.get(7), shards.get(6), shards.get(0), shards.get(4), shards.get(1)));
        takeOver(List.of(shards.get(2), shards.get(5), shards.get(3)));
        environment.runFor(Duration.ofMinutes(2));
        assertThat(rows()).isEqualTo(numbers(IntStream.range(0, 8)));
        assertThat(shards).allMatch(each -> each.unread().isEmpty());
    }

    @Test
    void aBadRowTakesNoOtherObjectToTheErrorOutput() {
        stageShards(8, n -> n == 5 ? "5000000000" : Integer.toString(n));
        environment.runFor(Duration.ofSeconds(2));
        assertThat(rows()).isEqualTo("0,1,2,3,4,6,7");

        postgres.sql("ALTER TABLE t ALTER n TYPE bigint");
        assertThat(retry().delivered()).isEqualTo(1);
        assertThat(rows()).isEqualTo("0,1,2,3,4,6,7,5000000000");
    }

    @Test
    void aSha256PasswordIsNamed() {
        redshift.useSha256Password(true);
        try {
            assertThatThrownBy(() -> warehouse().check(LOOPBACK, "s3://archive"))
                    .hasMessageContaining("the user has a SHA-256 password");
        } finally {
            redshift.useSha256Password(false);
        }
    }

    @Test
    void aBadRowLeavesAManifestAndStopsNothing() {
        shard.records.add(TestShard.record(5, 0, "{\"n\": 5000000000}"));
        deliver(Steps.NONE);
        shard.records.add(TestShard.record(6, 0, "{\"n\": 6}"));
        deliver(Steps.NONE);
        assertThat(rows()).isEqualTo("6");
        assertThat(shard.count("millrace_delivery_failed_records_total")).isEqualTo(4);
        assertThat(ErrorListing.of(shard.store, target(), new ErrorSource("s", 0), shard.safeguards)
                        .getErrors(0)
                        .getMessage())
                .contains("stl_load_errors");
        assertThat(retry().left()).isEqualTo(4);

        postgres.sql("ALTER TABLE t ALTER n TYPE bigint");
        Map<String, String> before = Map.copyOf(shard.store.objects);
        assertThat(retry().delivered()).isEqualTo(4);
        assertThat(rows()).isEqualTo("0,1,2,6,5000000000");
        assertThat(shard.store.lines(PREFIX + "errors/")).isEmpty();

        shard.store.objects.putAll(before); // A frozen holder writes its report late.
        assertThat(ErrorListing.of(shard.store, target(), new ErrorSource("s", 0), shard.safeguards)
                        .getObjectCount())
                .isZero();
    }

    @Test
    void aLoadThatWasGivenUpAfterItsCommitIsNotRepeated() {
        http().setRetrySeconds(0);
        faults(Fault.LOST_RESPONSE);
        deliver(Steps.NONE);
        assertThat(retry().delivered()).isEqualTo(3);
        assertThat(rows()).isEqualTo("0,1,2");
    }

    @Test
    void aRangeKeepsItsIdAndObjectWhenItsLastRecordIsGone() {
        faults(Fault.LOST_RESPONSE);
        deliver(Steps.NONE);
        shard.records.set(2, TestShard.record(5, 0, "{\"n\": 5}"));
        deliver(Steps.NONE);
        assertThat(rows()).isEqualTo("0,1,2,5");
        assertThat(shard.store.tries).isEqualTo(4);
    }

    @Test
    void aLongerRangeAfterARestoreIsNotSkipped() {
        deliver(Steps.NONE);
        shard.checkpoint = null;
        shard.records.add(TestShard.record(5, 0, "{\"n\": 5}"));
        deliver(Steps.NONE);
        assertThat(rows()).isEqualTo("0,0,1,1,2,2,5");
    }

    @Test
    void recordsFromTheErrorOutputAreLoadedOnce() {
        shard.records.clear();
        shard.records.add(TestShard.record(5, 0, "five,5"));
        deliver(Steps.NONE);
        assertThat(shard.unread()).isEmpty();

        delivery.getSpecBuilder().setFormat(io.millrace.proto.api.v1.RecordFormat.FORMAT_TEXT);
        http().getRedshiftBuilder().setColumns("note, n").setCopyOptions("delimiter ','");
        faults(Fault.LOST_RESPONSE);
        assertThat(retry().left()).isEqualTo(1);
        assertThat(retry().delivered()).isEqualTo(1);
        assertThat(postgres.sql("SELECT * FROM t")).isEqualTo("5|five");
    }

    @Test
    void aFunctionThatAnswersDifferentlyAfterALostResponseRepeatsNoRow() {
        processors = List.of(RecordStep.function("clean", 0, 1));
        shard.function.failures = 4;
        deliver(Steps.NONE);
        faults(Fault.LOST_RESPONSE);
        assertThat(retry().left()).isEqualTo(3);
        assertThat(rows()).isEqualTo("1,2");

        assertThat(retry().delivered()).isEqualTo(3);
        assertThat(rows()).isEqualTo("0,1,2");
    }

    /** It has stored the rows of all records, and recorded their load. */
    @Test
    void aRetryOfAnEarlierVersionIsCompleted() throws IOException {
        processors = List.of(RecordStep.function("clean", 0, 1));
        shard.function.failures = 3;
        deliver(Steps.NONE);
        String file = shard.store.objects.keySet().stream()
                .filter(target()::isError)
                .findFirst()
                .orElseThrow();
        List<FailedRecord> records = shard.store.lines(file).stream()
                .map(line -> FailedRecord.parse(line, new ErrorSource("s", 0), 1))
                .toList();
        String manifests = ((Output.Staged) target().output()).manifests();
        UUID id = new UUID(1, 1);
        shard.store.files.put("data", "{\"n\": 7}".getBytes(StandardCharsets.UTF_8));
        shard.store.files.put(manifests + id + ".manifest", warehouse().manifest("archive", "data"));
        ObjectBytes attempt = new ObjectBytes();
        try (DataOutputStream out = new DataOutputStream(attempt)) {
            out.writeUTF(id.toString());
            out.writeUTF("NONE");
        }
        shard.store.write(manifests + RetriedRange.origin(file, records) + ".retry", attempt, ObjectStore.Traits.NONE);

        assertThat(retry().delivered()).isEqualTo(3);
        assertThat(rows()).isEqualTo("7");
    }

    @Test
    void recordsAreProcessedAgainIfTheirRowsWereRejected() {
        processors = List.of(RecordStep.function("clean", 0, 1));
        shard.records.set(0, TestShard.record(0, 0, "{\"n\": 5000000000}"));
        shard.function.failures = 3;
        deliver(Steps.NONE);
        assertThat(retry().reason()).contains("stl_load_errors");

        shard.function.failures = 1;
        assertThat(retry().left()).isEqualTo(1);
        assertThat(rows()).isEqualTo("1,2");
    }

    @Test
    void aHolderThatLosesItsLeaseDuringAFunctionCallWritesNothing() {
        processors = List.of(RecordStep.function("clean", 0, 1 << 20));
        shard.functions = (endpoint, request) -> {
            shard.functions = shard.function;
            deliver(Steps.NONE);
            return new EndpointAnswer(504, "", "", "too late");
        };
        deliver(Steps.NONE);
        assertThat(shard.retry(environment, target(), Steps.NONE).next("s", "")).isEmpty();
        assertThat(rows()).isEqualTo("0,1,2");
    }

    @Test
    void theCheckNamesWhatIsMissing() {
        assertThatThrownBy(() -> warehouse().check(LOOPBACK, "file:///archive")).hasMessageContaining("only from S3");
        postgres.sql("REVOKE INSERT ON t FROM " + LocalPostgres.USER);
        assertThatThrownBy(() -> warehouse().check(LOOPBACK, "s3://archive")).hasMessageContaining("grant INSERT");
        postgres.sql("DROP TABLE t");
        assertThatThrownBy(() -> warehouse().check(LOOPBACK, "s3://archive")).hasMessageContaining("does not exist");
    }
}
