package io.millrace.kafkaclients;

import static io.millrace.kafkaclients.Requests.batch;
import static io.millrace.kafkaclients.Requests.committed;
import static io.millrace.kafkaclients.Requests.createTopic;
import static io.millrace.kafkaclients.Requests.initProducerId;
import static io.millrace.kafkaclients.Requests.listOffsets;
import static io.millrace.kafkaclients.Requests.produce;
import static io.millrace.kafkaclients.Requests.record;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.testkit.Await;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.FetchResponse;

/** Sends a fixed series of transaction requests, many of them wrong, to a cluster of one broker. */
final class TransactionScript {

    /** Clients repeat a request after these errors, and so does the script. */
    private static final Pattern TRANSIENT = Pattern.compile(
            "CONCURRENT_TRANSACTIONS|COORDINATOR_LOAD_IN_PROGRESS|COORDINATOR_NOT_AVAILABLE|NOT_COORDINATOR|NOT_ENOUGH_REPLICAS");

    private static final byte COMMITTED = 1;

    private final RawClient client;
    private final Map<String, String> responses = new LinkedHashMap<>();

    private TransactionScript(RawClient client) {
        this.client = client;
    }

    /** Returns each response by the name of its case. */
    static Map<String, String> run(int port) {
        try (RawClient client = new RawClient(port)) {
            TransactionScript script = new TransactionScript(client);
            script.discovery();
            script.epochs();
            script.invalidRequests();
            script.olderProtocol();
            script.currentProtocol();
            script.offsets();
            script.fencing("older", 3, 9, 3);
            script.fencing("current", 5, 12, 5);
            script.timeouts();
            script.listing();
            script.searches();
            return script.responses;
        }
    }

    private void discovery() {
        var versions = client.call(
                new ApiVersionsRequestData().setClientSoftwareName("raw").setClientSoftwareVersion("1"),
                4,
                ApiVersionsResponseData.class);
        responses.put(
                "finalized feature", String.valueOf(versions.finalizedFeatures().find("transaction.version")));
        responses.put(
                "supported feature", String.valueOf(versions.supportedFeatures().find("transaction.version")));
        ask(
                "coordinator v1",
                new FindCoordinatorRequestData().setKeyType((byte) 1).setKey("a"),
                1);
        ask(
                "coordinators",
                new FindCoordinatorRequestData().setKeyType((byte) 1).setCoordinatorKeys(List.of("a")),
                6);
        send(new FindCoordinatorRequestData().setKey("g"), 3);
        send(committed("g", "none"), 7);
    }

    private void epochs() {
        RawProducer first = init("init", initProducerId("epochs"));
        RawProducer second = init("init again", initProducerId("epochs"));
        responses.put("the producer ID stays", String.valueOf(first.id() == second.id()));
        ask("init v0", initProducerId("epochs"), 0);
        RawProducer third = first.withEpoch(2);
        ask("bump", third.bump(), 4);
        ask("bump repeated", third.bump(), 4);
        ask("bump an old epoch v3", first.bump(), 3);
        ask("bump an old epoch", first.bump(), 4);
        ask("bump a future epoch", first.withEpoch(9).bump(), 5);
        ask(
                "bump another producer ID",
                first.withEpoch(3).withId(first.id() + 500).bump(),
                4);
        ask("bump an unknown transactional ID", third.withName("forgotten").bump(), 4);
        ask("init without an epoch", initProducerId("epochs").setProducerId(first.id()), 4);
        ask("init with a timeout of 0", initProducerId("limits").setTransactionTimeoutMs(0), 4);
        ask("init with a timeout of an hour", initProducerId("hour").setTransactionTimeoutMs(3_600_000), 4);
        ask("init with a timeout of a week", initProducerId("limits").setTransactionTimeoutMs(604_800_000), 4);
        ask("init with unusual characters", initProducerId("a b/ü:*"), 4);
        ask("describe without a transaction", describe("epochs"), 0);
        ask("describe an unknown ID", describe("unknown"), 0);
        ask("describe an empty ID", describe(""), 0);
    }

    private void invalidRequests() {
        topic("invalid");
        RawProducer producer = start("invalid");
        Map<String, RawProducer> strangers = new LinkedHashMap<>();
        strangers.put("an unknown ID", producer.withName("unknown"));
        strangers.put("an empty ID", producer.withName(""));
        strangers.put("another producer ID", producer.withId(producer.id() + 500));
        strangers.put("a future epoch", producer.withEpoch(7));
        strangers.forEach((name, stranger) -> {
            ask("add v1 with " + name, stranger.add("invalid", 0), 1);
            ask("add with " + name, stranger.add("invalid", 0), 3);
            ask("add a group v1 with " + name, stranger.addGroup("g"), 1);
            ask("add a group with " + name, stranger.addGroup("g"), 4);
            ask("offsets v3 with " + name, stranger.sendOffset("g", "invalid", 1), 3);
            ask("offsets v5 with " + name, stranger.sendOffset("g", "invalid", 1), 5);
            ask("produce v9 with " + name, stranger.produce("invalid", 0, 0, "x"), 9);
            ask("produce v12 with " + name, stranger.produce("invalid", 0, 0, "x"), 12);
            ask("commit v1 with " + name, stranger.commit(), 1);
            ask("commit v4 with " + name, stranger.commit(), 4);
            ask("commit v5 with " + name, stranger.commit(), 5);
        });
        ask("add a missing topic", producer.add("missing", 0), 3);
        ask("add a missing partition", producer.add("invalid", 0, 9), 3);
        ask("produce v9 without a transaction", producer.produce("invalid", 0, 0, "x"), 9);
        ask("produce v11 without a transaction", producer.produce("invalid", 0, 0, "x"), 11);
        ask("produce without the ID", producer.produce("invalid", 0, 0, "x").setTransactionalId(null), 9);
        ask("offsets v3 without a transaction", producer.sendOffset("unused", "invalid", 1), 3);
        ask("offsets v4 without a transaction", producer.sendOffset("unused", "invalid", 1), 4);
        ask("commit v4 without a transaction", producer.commit(), 4);
        ask("abort v4 without a transaction", producer.abort(), 4);
        ask("commit v5 without a transaction", producer.commit(), 5);
        ask("abort v5 without a transaction", producer.abort(), 5);
        read("after invalid requests", "invalid");
    }

    private void olderProtocol() {
        topic("older");
        RawProducer producer = start("older");
        ask("add", producer.add("older", 0), 3);
        ask("add again", producer.add("older", 0), 0);
        ask("produce", producer.produce("older", 0, 0, "a"), 9);
        ask("produce again", producer.produce("older", 0, 0, "a"), 9);
        ask("produce with a gap", producer.produce("older", 0, 5, "x"), 9);
        ask("produce to a partition that was not added", producer.produce("older", 1, 0, "x"), 9);
        ask("produce behind the transaction", produce("older", 0, batch(record(2, "k", "plain"))), 9);
        MemoryRecords idempotent = MemoryRecords.withIdempotentRecords(
                Compression.NONE, producer.id(), producer.epoch(), 1, record(1, "k", "x"));
        ask("produce outside the open transaction", produce("older", 0, idempotent), 9);
        ask("describe an open transaction", describe("older"), 0);
        ask("producers of an open transaction", producers("older", 0), 0);
        read("while open", "older");
        ask("committed offset by time while open", listOffsets("older", 0, 2).setIsolationLevel(COMMITTED), 7);
        end("commit", producer, producer.commit(), 3);
        ask("commit repeated", producer.commit(), 3);
        ask("abort after the commit", producer.abort(), 3);
        ask("produce after the commit", producer.produce("older", 0, 1, "x"), 9);
        ask("describe a committed transaction", describe("older"), 0);
        ask("producers after the commit", producers("older", 0), 0);
        read("after the commit", "older");

        send(producer.add("older", 0), 3);
        ask("produce in the next transaction", producer.produce("older", 0, 1, "b"), 9);
        end("abort", producer, producer.abort(), 0);
        ask("abort repeated", producer.abort(), 3);
        ask("commit after the abort", producer.commit(), 3);
        ask("describe an aborted transaction", describe("older"), 0);
        read("after the abort", "older");

        send(producer.add("older", 0), 3);
        end("commit without records", producer, producer.commit(), 3);
        read("after a commit without records", "older");
        ask("producers of a missing partition", producers("older", 9), 0);
        ask("producers of a missing topic", producers("missing", 0), 0);
        ask("producers of an invalid name", producers("a b", 0), 0);
    }

    private void currentProtocol() {
        Uuid topic = topic("current");
        RawProducer first = start("current");
        ask("produce v12", first.produce("current", 0, 0, "a"), 12);
        ask("produce v12 to a second partition", first.produce("current", 1, 0, "b"), 12);
        end("commit v5", first, first.commit(), 5);
        ask("commit v5 repeated", first.commit(), 5);
        ask("abort v5 after the commit", first.abort(), 5);
        ask("produce v12 after the commit", first.produce("current", 0, 1, "x"), 12);
        ask("describe after commit v5", describe("current"), 0);
        ask("producers after commit v5", producers("current", 0), 0);

        RawProducer second = first.withEpoch(1);
        ask("commit v5 with the next epoch and no transaction", second.commit(), 5);
        ask("produce v12 that continues the sequence", second.produce("current", 0, 1, "x"), 12);
        ask("produce v12 in the next transaction", second.produce("current", 0, 0, "c"), 12);
        ask("late commit v5", first.commit(), 5);
        ask("late produce v12", first.produce("current", 0, 1, "x"), 12);
        end("abort v5", second, second.abort(), 5);
        ask("abort v5 repeated", second.abort(), 5);
        ask("commit v5 after the abort", second.commit(), 5);
        read("after abort v5", "current");

        RawProducer third = first.withEpoch(2);
        TxnOffsetCommitRequestData byId = third.sendOffset("by-id", "", 4);
        byId.topics().get(0).setTopicId(topic);
        ask("offsets v6", byId, 6);
        ask(
                "offsets v6 of a stranger",
                byId.duplicate()
                        .setGroupId("nobody")
                        .setGenerationIdOrMemberEpoch(3)
                        .setMemberId("m"),
                6);
        byId.topics().get(0).setTopicId(new Uuid(7, 7));
        ask("offsets v6 of an unknown topic", byId, 6);
        end("commit v5 of offsets alone", third, third.commit(), 5);
        ask("offset after commit v5", committed("by-id", "current").setRequireStable(true), 7);
        ask("bump with the epoch before commit v5", third.bump(), 5);
    }

    private void offsets() {
        topic("offsets");
        RawProducer producer = start("offsets");
        send(Requests.commit("g", "offsets", 0, 1, ""), 8);
        ask("add a group", producer.addGroup("g"), 3);
        ask("describe with a group", describe("offsets"), 0);
        ask("offsets", producer.sendOffset("g", "offsets", 5), 3);
        ask("offsets v0", producer.sendOffset("g", "offsets", 6), 0);
        ask("offsets of a missing topic", producer.sendOffset("g", "missing", 6), 3);
        TxnOffsetCommitRequestData wordy = producer.sendOffset("g", "offsets", 9);
        wordy.topics().get(0).partitions().get(0).setCommittedMetadata("x".repeat(5_000));
        ask("offsets with long metadata", wordy, 3);
        ask("pending offset", committed("g", "offsets"), 7);
        ask("pending stable offset", committed("g", "offsets").setRequireStable(true), 7);
        ask("all pending stable offsets", committed("g", null).setRequireStable(true), 7);
        end("commit offsets", producer, producer.commit(), 3);
        ask("committed stable offset", committed("g", "offsets").setRequireStable(true), 7);

        send(producer.addGroup("g"), 3);
        send(producer.sendOffset("g", "offsets", 20), 3);
        end("abort offsets", producer, producer.abort(), 3);
        ask("stable offset after the abort", committed("g", "offsets").setRequireStable(true), 7);

        send(producer.addGroup("g"), 3);
        send(producer.sendOffset("g", "offsets", 30), 3);
        send(Requests.commit("g", "offsets", 0, 40, ""), 8);
        end("commit offsets that were overtaken", producer, producer.commit(), 3);
        ask("offset that has overtaken", committed("g", "offsets").setRequireStable(true), 7);

        send(producer.addGroup("new"), 3);
        ask("first offset of a group", producer.sendOffset("new", "offsets", 1), 3);
        ask("first pending stable offset", committed("new", "offsets").setRequireStable(true), 7);

        String member = ((JoinGroupResponseData) send(Requests.join("members", ""), 3)).memberId();
        send(Requests.sync("members", member, 1), 3);
        send(producer.addGroup("members"), 3);
        TxnOffsetCommitRequestData own = producer.sendOffset("members", "offsets", 2);
        ask("offsets without a member", own, 3);
        ask("offsets of a member", own.setMemberId(member).setGenerationIdOrMemberEpoch(1), 3);
        ask("offsets of another generation", own.setGenerationIdOrMemberEpoch(2), 3);
        ask("offsets of an unknown member", own.setMemberId("m").setGenerationIdOrMemberEpoch(1), 3);
        ask("offsets of a member of a missing group", own.setGroupId("nobody"), 3);
        end("commit the offsets of two groups", producer, producer.commit(), 3);
        ask("offset of a member", committed("members", "offsets").setRequireStable(true), 7);
    }

    private void fencing(String protocol, int endVersion, int produceVersion, int offsetsVersion) {
        String name = "fenced-" + protocol;
        topic(name);
        RawProducer zombie = open(name, 60_000, produceVersion);
        init(name + ": init during a transaction", initProducerId(name));
        ask(name + ": produce", zombie.produce(name, 0, 1, "x"), produceVersion);
        ask(name + ": produce to another partition", zombie.produce(name, 1, 0, "x"), produceVersion);
        ask(name + ": add", zombie.add(name, 1), 3);
        ask(name + ": offsets", zombie.sendOffset("g", name, 1), offsetsVersion);
        ask(name + ": commit", zombie.commit(), endVersion);
        ask(name + ": abort", zombie.abort(), endVersion);
        ask(name + ": bump", zombie.bump(), 4);
        read(name + ": at the end", name);
    }

    private void timeouts() {
        for (int endVersion : new int[] {3, 5}) {
            String name = "late-v" + endVersion;
            topic(name);
            RawProducer late = open(name, 2_000, endVersion == 5 ? 12 : 9);
            Await.until(name + " is aborted", () -> state(name).equals("CompleteAbort"));
            ask(name + ": describe", describe(name), 0);
            ask(name + ": produce", late.produce(name, 0, 1, "x"), endVersion == 5 ? 12 : 9);
            ask(name + ": add", late.add(name, 1), 3);
            ask(name + ": commit", late.commit(), endVersion);
            ask(name + ": abort", late.abort(), endVersion);
            ask(name + ": bump", late.bump(), 4);
        }
    }

    private void searches() {
        topic("searched");
        RawProducer open = open("searched", 60_000, 12);
        send(produce("searched", 0, batch(record(5, "k", "later"), record(9, "k", "last"))), 9);
        for (long time : new long[] {1, 2, 6, 10, -3}) {
            ask("search for " + time + " behind a transaction", listOffsets("searched", 0, time), 7);
        }
        ask(
                "committed search behind a transaction",
                listOffsets("searched", 0, 2).setIsolationLevel(COMMITTED),
                7);
        ask("partitions of a transaction", describe("searched"), 0);
        end("abort before a search", open, open.abort(), 5);
        ask("search for an aborted record", listOffsets("searched", 0, 1), 7);
    }

    private void listing() {
        topic("listed");
        RawProducer open = open("listed", 60_000, 12);
        ask(
                "list by state",
                new ListTransactionsRequestData()
                        .setStateFilters(List.of("Ongoing", "Unheard"))
                        .setProducerIdFilters(List.of(open.id())),
                0);
        ask("list by an unknown state", new ListTransactionsRequestData().setStateFilters(List.of("Unheard")), 0);
        ask("list by producer", new ListTransactionsRequestData().setProducerIdFilters(List.of(open.id())), 0);
        ask("list by pattern", new ListTransactionsRequestData().setTransactionalIdPattern("epo.*"), 2);
        ask("list by a partial pattern", new ListTransactionsRequestData().setTransactionalIdPattern("epo"), 2);
        ask("list by an invalid pattern", new ListTransactionsRequestData().setTransactionalIdPattern("("), 2);
        ask(
                "list by duration",
                new ListTransactionsRequestData()
                        .setStateFilters(List.of("Ongoing"))
                        .setDurationFilter(3_600_000),
                1);
    }

    /** Creates a topic with two partitions. */
    private Uuid topic(String name) {
        Uuid id = client.call(createTopic(name, 2, 1), 7, CreateTopicsResponseData.class)
                .topics()
                .find(name)
                .topicId();
        for (int partition : new int[] {0, 1}) {
            Await.until(
                    name + " has a leader",
                    () -> text(send(listOffsets(name, partition, -1), 7)).contains("NONE"));
        }
        return id;
    }

    private RawProducer start(String name) {
        return producer(name, send(initProducerId(name).setTransactionTimeoutMs(120_000), 4));
    }

    /** Starts a producer, and writes one record to the topic of the same name. */
    private RawProducer open(String name, int timeoutMillis, int produceVersion) {
        RawProducer producer = producer(name, send(initProducerId(name).setTransactionTimeoutMs(timeoutMillis), 4));
        if (produceVersion < 12) {
            send(producer.add(name, 0), 3);
        }
        send(producer.produce(name, 0, 0, "open"), produceVersion);
        return producer;
    }

    private RawProducer init(String name, InitProducerIdRequestData request) {
        return producer(request.transactionalId(), ask(name, request, 4));
    }

    private static RawProducer producer(String name, ApiMessage response) {
        InitProducerIdResponseData granted = (InitProducerIdResponseData) response;
        return new RawProducer(name, granted.producerId(), granted.producerEpoch());
    }

    /** Kafka responds to EndTxn before it has written the markers, so this waits for them. */
    private void end(String name, RawProducer producer, ApiMessage request, int version) {
        ask(name, request, version);
        Await.until(name + " is complete", () -> !state(producer.name()).startsWith("Prepare"));
    }

    private String state(String name) {
        return client.call(describe(name), 0, DescribeTransactionsResponseData.class)
                .transactionStates()
                .get(0)
                .transactionState();
    }

    static DescribeTransactionsRequestData describe(String name) {
        return new DescribeTransactionsRequestData().setTransactionalIds(List.of(name));
    }

    static DescribeProducersRequestData producers(String topic, int partition) {
        DescribeProducersRequestData request = new DescribeProducersRequestData();
        request.topics()
                .add(new DescribeProducersRequestData.TopicRequest()
                        .setName(topic)
                        .setPartitionIndexes(List.of(partition)));
        return request;
    }

    /** Records what consumers of both isolation levels see in partition 0. */
    private void read(String when, String topic) {
        for (byte level = 0; level <= COMMITTED; level++) {
            String name = (level == COMMITTED ? "committed " : "uncommitted ") + when;
            ask("end, " + name, listOffsets(topic, 0, -1).setIsolationLevel(level), 7);
            FetchResponseData.PartitionData fetched = client.call(
                            Requests.fetch(topic, 0, 0).setIsolationLevel(level), 12, FetchResponseData.class)
                    .responses()
                    .get(0)
                    .partitions()
                    .get(0);
            responses.put(
                    "fetch, " + name,
                    Errors.forCode(fetched.errorCode()) + " end=" + fetched.highWatermark() + " stable="
                            + fetched.lastStableOffset() + " " + visible(fetched));
        }
    }

    /** Skips markers and aborted transactions, as a consumer does. */
    private static List<String> visible(FetchResponseData.PartitionData fetched) {
        List<String> records = new ArrayList<>();
        Set<Long> aborting = new HashSet<>();
        for (RecordBatch batch : FetchResponse.recordsOrFail(fetched).batches()) {
            if (fetched.abortedTransactions() != null) {
                fetched.abortedTransactions().stream()
                        .filter(aborted -> aborted.firstOffset() == batch.baseOffset())
                        .forEach(aborted -> aborting.add(aborted.producerId()));
            }
            if (batch.isControlBatch()) {
                aborting.remove(batch.producerId());
            } else if (!aborting.contains(batch.producerId())) {
                batch.forEach(it -> records.add(it.offset() + "=" + UTF_8.decode(it.value())));
            }
        }
        return records;
    }

    private ApiMessage ask(String name, ApiMessage request, int version) {
        ApiMessage response = send(request, version);
        if (responses.put(name, text(response)) != null) {
            throw new IllegalStateException("two cases are named " + name);
        }
        return response;
    }

    private ApiMessage send(ApiMessage request, int version) {
        AtomicReference<ApiMessage> response = new AtomicReference<>();
        Await.until(
                "a lasting response to " + request,
                () -> {
                    response.set(client.call(request, version, ApiMessage.class));
                    return !TRANSIENT.matcher(text(response.get())).find();
                },
                () -> String.valueOf(response.get()));
        return response.get();
    }

    private static String text(ApiMessage response) {
        return Pattern.compile("partitionErrorCode=(-?\\d+)")
                .matcher(ResponseText.of(response))
                .replaceAll(
                        code -> Errors.forCode(Short.parseShort(code.group(1))).name())
                .replaceAll("(transactionStartTimeMs|lastTimestamp|coordinatorEpoch)=\\d+", "$1=*")
                .replaceAll("(, )?(ongoingTxn\\w+=-1|resultsByTransaction=\\[])", "");
    }
}
