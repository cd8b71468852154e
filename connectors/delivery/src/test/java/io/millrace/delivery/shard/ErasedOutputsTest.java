package io.millrace.delivery.shard;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.RecordDetails;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.erasure.Verdict;
import io.millrace.common.record.BinaryKeys;
import io.millrace.common.record.SequenceNumber;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.search.SearchIndex;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ErasedLines;
import io.millrace.delivery.format.ErasedLines.Fate;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.RecordFormat;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.retry.ErrorEraser;
import io.millrace.delivery.retry.ErrorListing;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectSweep;
import io.millrace.proto.api.v1.DeliveryError;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.api.v1.ListErrorsResponse;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.http.EndpointException.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The records 1 and 4 have the key that is erased, and the erasure covers the offsets up to 3. */
class ErasedOutputsTest {

    private static final RecordStep FUNCTION = RecordStep.function("clean", 0, 1 << 20);
    private static final ByteString GONE = ByteString.copyFromUtf8("gone");
    private static final JsonMapper JSON = new JsonMapper();

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final TestShard shard = new TestShard(0);
    private boolean areCopiesLeftovers;

    private void add(String format, ByteString erasedKey) {
        for (int n = 0; n < 5; n++) {
            ByteBuffer key = (n % 3 == 1 ? erasedKey : ByteString.copyFromUtf8("key")).asReadOnlyByteBuffer();
            byte[] data = format.formatted(n).getBytes(UTF_8);
            shard.records.add(new ConsumerRecord(
                    "s",
                    "shardId-000000000002",
                    new SequenceNumber(1_700_000_000, 2, n),
                    0,
                    UTF_8.decode(BinaryKeys.partitionKey(key)).toString(),
                    Optional.empty(),
                    data,
                    1_767_225_600_000L,
                    new RecordDetails(new BatchRecord(key, ByteBuffer.wrap(data), RecordHeaders.NONE, 1))));
        }
    }

    private void deliver(Target target) {
        ShardDelivery delivery = shard.hold(environment, target, Steps.NONE, 64 << 20);
        shard.unread().forEach(delivery::take);
        delivery.cutEarly();
        delivery.abandon();
    }

    private ErasedLines enter(ByteString key, Fate fate) {
        shard.records.removeIf(record -> record.sequenceNumber().offset() == 1);
        return shard.safeguards.erase("s", key, 4, fate);
    }

    private List<String> sweep(Target target, ErasedLines erased) {
        ErrorEraser eraser = new ErrorEraser(
                target,
                shard.store,
                erased,
                shard.safeguards.secret(),
                environment.random("erase"),
                label -> areCopiesLeftovers);
        ObjectSweep sweep =
                new ObjectSweep("errors", () -> Optional.of(new ObjectSweep.Folder(shard.store, "")), eraser);
        List<String> remains = new ArrayList<>();
        for (Optional<String> position = Optional.of(""); position.isPresent(); ) {
            ObjectSweep.Step step = sweep.step(position.get(), false, () -> false);
            remains.addAll(step.remains());
            position = step.next();
        }
        return remains;
    }

    private List<String> erase(Target target) {
        return sweep(target, enter(GONE, Fate.UNKNOWN));
    }

    private void retry(Target target) {
        var unused = shard.retry(environment, target, Steps.NONE).next("s", "");
    }

    private List<String> errors(String prefix) throws IOException {
        List<String> payloads = new ArrayList<>();
        for (String line : shard.store.lines(prefix)) {
            payloads.add(new String(JSON.readTree(line).path("rawData").binaryValue(), UTF_8));
        }
        return payloads;
    }

    private String storedBytes() throws IOException {
        ObjectBytes all = new ObjectBytes();
        shard.store.list("", "", ObjectStore.UNLIMITED).forEach(key -> shard.store.readTo(key, all));
        return new String(all.open().readAllBytes(), ISO_8859_1);
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }

    @ParameterizedTest
    @ValueSource(strings = {"676f6e65", "00ff"})
    void theOtherLinesOfARequestAreRetriedOnceUnderItsId(String hexKey) throws IOException {
        add("record %d", ByteString.fromHex(hexKey));
        Target target = ErrorRetryTest.firehoseEndpoint(List.of());
        shard.endpoint.refuses = Optional.of(Kind.TOO_LARGE);
        deliver(target);
        retry(target);
        assertThat(shard.store.objects).as("the file and its receipt").hasSize(2);

        assertThat(sweep(target, enter(ByteString.fromHex(hexKey), Fate.UNKNOWN)))
                .isEmpty();

        assertThat(storedBytes()).contains(base64("record 0")).doesNotContain(base64("record 1"));
        shard.safeguards.erased = Optional.empty();
        shard.endpoint.refuses = Optional.empty();
        retry(target);
        retry(target);
        assertThat(shard.endpoint.payloads()).containsExactly("record 0", "record 2", "record 3", "record 4");
        assertThat(shard.endpoint.requests.keySet())
                .containsExactly(shard.history.getFirst().plan().requestId());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aListingBeforeTheSweepOmitsTheErasedRecords(boolean hasReceipt) {
        add("record %d", GONE);
        Target target = TestShard.target(Compression.GZIP);
        deliver(target);
        if (hasReceipt) {
            retry(target);
        }

        enter(GONE, Fate.UNKNOWN);

        ListErrorsResponse listing = ErrorListing.of(shard.store, target, new ErrorSource("s", 0), shard.safeguards);
        assertThat(listing.getErrorsList())
                .extracting(DeliveryError::getPartitionKey)
                .containsExactlyInAnyOrder("key", "key", "key", "gone");
        assertThat(listing.getRecordCount()).isEqualTo(4);
    }

    @Test
    void aFileWithOnlyErasedRecordsShowsNoError() {
        add("record %d", GONE);
        shard.records.removeIf(record -> record.sequenceNumber().offset() != 1);
        Target target = TestShard.target(Compression.GZIP);
        deliver(target);
        assertThat(shard.store.objects).hasSize(1);

        enter(GONE, Fate.UNKNOWN);

        assertThat(ErrorListing.of(shard.store, target, new ErrorSource("s", 0), shard.safeguards))
                .returns(0, ListErrorsResponse::getErrorsCount)
                .returns(false, ListErrorsResponse::getMoreRecords);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRetryBeforeTheSweepSkipsTheErasedRecord(boolean hasReceipt) {
        add("record %d", GONE);
        deliver(TestShard.target(Compression.GZIP));
        if (hasReceipt) {
            retry(TestShard.target(Compression.GZIP));
        }

        var unused = enter(GONE, Fate.UNKNOWN);
        retry(ErrorRetryTest.as(RecordFormat.TEXT));

        assertThat(shard.store.lines("data/")).containsExactly("record 0", "record 2", "record 3", "record 4");
    }

    @ParameterizedTest
    @EnumSource(Fate.class)
    void aLineWithoutAKeyIsJudgedByTheStream(Fate fate) throws IOException {
        add("record %d", GONE);
        Target target = TestShard.target(Compression.NONE);
        deliver(target);
        ObjectNode old = ((ObjectNode) JSON.readTree(shard.store.lines("dead/").get(1)))
                .without(List.of("shardId", "partitionKey", "recordDetails"));
        shard.store.write(
                shard.store.list("dead/", "", 1).getFirst(),
                Content.of((old + "\n").getBytes(UTF_8)),
                ObjectStore.Traits.NONE);

        assertThat(sweep(target, enter(GONE, fate))).hasSize(fate == Fate.UNKNOWN ? 1 : 0);

        assertThat(errors("dead/")).hasSize(fate == Fate.ERASED ? 0 : 1);
    }

    @Test
    void documentsWithoutIdsAreErased() throws IOException {
        add("{\"n\":%d}", GONE);
        MemoryCluster cluster = new MemoryCluster();
        cluster.status = 400;
        shard.calls = cluster;
        Target target = TestShard.indexTarget(
                "https://search.example", new SearchIndex("logs", SearchIndex.Rotation.NONE, "", false));
        deliver(target);

        assertThat(erase(target)).isEmpty();

        assertThat(errors("data/")).containsExactly("{\"n\":0}", "{\"n\":2}", "{\"n\":3}", "{\"n\":4}");
    }

    private Target stalledRequest() {
        add("{\"n\":%d}", GONE);
        Target target = ErrorRetryTest.firehoseEndpoint(List.of(FUNCTION));
        Target patient = new Target(
                "d",
                "d-1",
                target.arn(),
                target.steps(),
                target.route()
                        .withOutput(TestShard.endpointTarget(Output.UNLIMITED).output()));
        shard.endpoint.refuses = Optional.of(Kind.NO_ANSWER);
        deliver(patient);
        assertThat(shard.store.objects.keySet()).singleElement().asString().contains(Staging.NAME);
        shard.endpoint.refuses = Optional.empty();
        return patient;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStagedRequestIsSentWithoutTheErasedRecord(boolean isSwept) throws IOException {
        Target target = stalledRequest();

        ErasedLines erased = enter(GONE, Fate.UNKNOWN);
        if (isSwept) {
            assertThat(sweep(target, erased)).isEmpty();
            shard.safeguards.erased = Optional.empty();
        }
        deliver(target);

        List<Integer> numbers = new ArrayList<>();
        for (String payload : shard.endpoint.payloads()) {
            numbers.add(JSON.readTree(payload).path("n").asInt());
        }
        assertThat(numbers).containsExactly(0, 2, 3, 4);
        assertThat(shard.endpoint.requests.keySet())
                .containsExactly(shard.history.getFirst().plan().requestId());
    }

    @Test
    void belowLevel11ARequestIsStagedAsTheLatestReleaseReadsIt() throws IOException {
        shard.safeguards.seals = false;
        Target target = stalledRequest();

        assertThat(storedBytes()).containsPattern("\n1767225600000 [A-Za-z0-9+/=]+\n");
        assertThat(erase(target)).singleElement().asString().contains("staged before the upgrade");
    }

    @Test
    void stagedFilesAreUnreadableAndRemainUntilTheyAreLeftovers() throws IOException {
        add("{\"n\":%d,\"text\":\"readable\"}", GONE);
        Target target = TransformedDeliveryTest.target("data/", FUNCTION);
        shard.store.refuses = key -> key.startsWith("data/");
        deliver(target);

        assertThat(shard.store.objects).hasSize(1);
        assertThat(storedBytes()).doesNotContainIgnoringCase("readable").doesNotContain("\"n\"");
        assertThat(ErrorListing.of(shard.store, target, new ErrorSource("s", 0), shard.safeguards)
                        .getObjectCount())
                .isZero();
        assertThat(erase(target)).singleElement().asString().contains("Resume its delivery");

        areCopiesLeftovers = true;
        assertThat(erase(target)).isEmpty();
        assertThat(shard.store.objects).isEmpty();
    }

    @Test
    void anyRangeOfASealedCopyCanBeRead() throws IOException {
        StagedCopy.Label label = new StagedCopy.Label(
                "s", "d-1", new SequenceNumber(1, 0, 0), 0, StagedCopy.Kind.FILES, Compression.NONE);
        Content sealed = new StagedCopy(
                        label, new RangeOutcome(ObjectBytes.of(new byte[50]), new ObjectBytes(), Map.of(), 0, 0))
                .sealed(new byte[] {1}, environment.random("seal"));
        byte[] whole = sealed.open(0, sealed.length()).readAllBytes();

        for (int from = 0; from + 20 <= whole.length; from++) {
            assertThat(sealed.open(from, 20).readAllBytes()).isEqualTo(Arrays.copyOfRange(whole, from, from + 20));
        }
    }

    @Test
    void theErrorsThatWaitForACommitAreErased() throws IOException {
        add("record %d", GONE);
        Target target = TestShard.target(Compression.NONE);
        deliver(target);
        String file = shard.store.list("dead/", "", 1).getFirst();
        ObjectBytes pending = ObjectBytes.of((file + "\n").getBytes(UTF_8));
        shard.store.readTo(file, pending);
        shard.store.delete(file);
        shard.store.write("dead/.staged-d-1-0000000000001-abc-errors", pending, ObjectStore.Traits.NONE);

        assertThat(erase(target)).isEmpty();

        assertThat(storedBytes())
                .startsWith(file + "\n{")
                .contains(base64("record 4"))
                .doesNotContain(base64("record 1"));
    }

    /** A delivery of a dead-letter stream has envelopes, which an erasure edits. */
    @Test
    void anEditedLineThatIsDoneIsNotRetriedAgain() {
        add("record %d", GONE);
        Target target = TestShard.target(Compression.GZIP);
        deliver(target);
        String file = shard.store.list("dead/", "", 1).getFirst();
        ObjectBytes contents = new ObjectBytes();
        shard.store.readTo(file, contents);
        retry(ErrorRetryTest.as(RecordFormat.TEXT));
        shard.store.write(file, contents, ObjectStore.Traits.NONE);
        Erasure ofCopies = Erasure.newBuilder()
                .setSalt(GONE)
                .addCopiedFrom("source")
                .setNextShardNumber(3)
                .build();
        Envelopes editing = (envelope, judge) -> new Verdict.Edit(UTF_8.encode("edited"));

        assertThat(sweep(
                        target,
                        new ErasedLines(
                                TestSafeguards.stream("s"),
                                List.of(ofCopies),
                                editing,
                                List.of(),
                                position -> Fate.UNKNOWN)))
                .isEmpty();

        assertThat(shard.store.lines("dead/")).hasSize(5).allMatch(line -> line.contains(base64("edited")));
        retry(ErrorRetryTest.as(RecordFormat.TEXT));
        assertThat(shard.store.lines("data/")).hasSize(5);
    }
}
