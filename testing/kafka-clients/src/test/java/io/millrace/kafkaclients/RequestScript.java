package io.millrace.kafkaclients;

import static io.millrace.kafkaclients.Requests.alterConfig;
import static io.millrace.kafkaclients.Requests.batch;
import static io.millrace.kafkaclients.Requests.commit;
import static io.millrace.kafkaclients.Requests.committed;
import static io.millrace.kafkaclients.Requests.createPartitions;
import static io.millrace.kafkaclients.Requests.createTopic;
import static io.millrace.kafkaclients.Requests.deleteOffset;
import static io.millrace.kafkaclients.Requests.deleteRecords;
import static io.millrace.kafkaclients.Requests.deleteTopic;
import static io.millrace.kafkaclients.Requests.describeConfigs;
import static io.millrace.kafkaclients.Requests.edited;
import static io.millrace.kafkaclients.Requests.endOfEpoch;
import static io.millrace.kafkaclients.Requests.fetch;
import static io.millrace.kafkaclients.Requests.heartbeat;
import static io.millrace.kafkaclients.Requests.initProducerId;
import static io.millrace.kafkaclients.Requests.join;
import static io.millrace.kafkaclients.Requests.leave;
import static io.millrace.kafkaclients.Requests.listOffsets;
import static io.millrace.kafkaclients.Requests.metadata;
import static io.millrace.kafkaclients.Requests.produce;
import static io.millrace.kafkaclients.Requests.record;
import static io.millrace.kafkaclients.Requests.resetConfigs;
import static io.millrace.kafkaclients.Requests.sync;

import io.millrace.testkit.Await;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Sends a fixed series of requests, many of them wrong, to a cluster of one broker. It returns the responses without the
 * fields that differ between any two clusters, such as addresses, IDs and the wording of errors.
 */
final class RequestScript {

    private final RawClient client;
    private final Map<String, String> responses = new LinkedHashMap<>();

    private RequestScript(RawClient client) {
        this.client = client;
    }

    /** Returns each response by the name of its case. */
    static Map<String, String> run(int port) {
        try (RawClient client = new RawClient(port)) {
            RequestScript script = new RequestScript(client);
            script.topics();
            script.cluster();
            script.writes();
            script.invalidWrites();
            script.idempotence();
            script.reads();
            script.offsets();
            script.currentVersions();
            script.inspection();
            script.groups();
            script.administration();
            script.replicas();
            script.topicConfigs();
            script.topicsInCreation();
            script.manyProducers();
            script.sessions();
            return script.responses;
        }
    }

    private void topics() {
        ask("create", createTopic("t", 2, 1), 4);
        ask("create again", createTopic("t", 2, 1), 4);
        ask("create with defaults", createTopic("ids", -1, -1), 4);
        ask("create compacted", createTopic("compact", 1, 1, "cleanup.policy", "compact"), 4);
        ask(
                "create with limits",
                createTopic("small", 1, 1, "max.message.bytes", "200", "message.timestamp.type", "LogAppendTime"),
                4);
        ask("create without partitions", createTopic("x", 0, 1), 4);
        ask("create without replicas", createTopic("x", 1, 0), 4);
        ask("create with more replicas than brokers", createTopic("x", 1, 5).setValidateOnly(true), 4);
        ask("create with an invalid name", createTopic("a b", 1, 1), 4);
        ask("create with a long name", createTopic("a".repeat(250), 1, 1), 4);
        ask("create a dot", createTopic(".", 1, 1), 4);
        ask("create with an unknown config", createTopic("x", 1, 1, "no.such", "1"), 4);
        ask("create with an invalid config", createTopic("x", 1, 1, "retention.ms", "soon"), 4);
        ask(
                "create with a size limit",
                createTopic("x", 1, 1, "retention.bytes", "1000").setValidateOnly(true),
                4);
        for (String topic : List.of("t", "ids", "compact", "small")) {
            awaitLeader(topic, 0);
        }
        awaitLeader("t", 1);
    }

    /** Without a timeout, a topic's creation is answered before it is complete. */
    private void topicsInCreation() {
        Set<Errors> errors = new TreeSet<>();
        for (int i = 0; i < 20; i++) {
            String name = "fresh" + i;
            client.send(createTopic(name, 1, 1).setTimeoutMs(0), 4);
            errors.add(Errors.forCode(client.call(metadata(false, name), 12, MetadataResponseData.class)
                    .topics()
                    .find(name)
                    .errorCode()));
        }
        errors.removeAll(Set.of(Errors.NONE, Errors.UNKNOWN_TOPIC_OR_PARTITION));
        responses.put("other errors of topics in creation", errors.toString());
    }

    private void manyProducers() {
        client.send(createTopic("crowd", 1, 1), 4);
        awaitLeader("crowd", 0);
        for (int i = 0; i <= 1_001; i++) {
            client.send(
                    produce(
                            "crowd",
                            0,
                            MemoryRecords.withIdempotentRecords(
                                    Compression.NONE,
                                    5_000 + i % 1_001,
                                    (short) 0,
                                    0,
                                    record(System.currentTimeMillis(), "k", "v"))),
                    9);
        }
        ask("end after the first of 1,001 producers has repeated its batch", listOffsets("crowd", 0, -1), 7);
    }

    private void sessions() {
        client.send(createTopic("s", 2, 1), 4);
        awaitLeader("s", 0);
        awaitLeader("s", 1);
        int id = ((FetchResponseData) ask("open a session", fetch("s", 0, 0).setSessionEpoch(0), 12)).sessionId();
        IntFunction<FetchRequestData> unchanged =
                epoch -> new FetchRequestData().setSessionId(id).setSessionEpoch(epoch);
        ask("session without news", unchanged.apply(1), 12);
        ask("session with another partition", fetch("s", 1, 0).setSessionId(id).setSessionEpoch(2), 12);
        client.send(produce("s", 1, one()), 9);
        ask("session with a record", unchanged.apply(3), 12);
        ask("session that has not advanced", unchanged.apply(4), 12);
        ask("session that has advanced", fetch("s", 1, 1).setSessionId(id).setSessionEpoch(5), 12);
        ask("session that goes back", fetch("s", 1, 0).setSessionId(id).setSessionEpoch(6), 12);
        ask("session beyond the end", fetch("s", 1, 9).setSessionId(id).setSessionEpoch(7), 12);
        ask("session after an error", fetch("s", 1, 1).setSessionId(id).setSessionEpoch(8), 12);
        client.send(Requests.deleteRecords("s", 1, 1), 2);
        ask("session with a new start", unchanged.apply(9), 12);
        client.send(produce("s", 1, one()), 9);
        ask(
                "session below its minimum",
                unchanged.apply(10).setMinBytes(100_000).setMaxWaitMs(50),
                12);
        ask(
                "session that forgets a partition",
                unchanged
                        .apply(11)
                        .setForgottenTopicsData(List.of(new FetchRequestData.ForgottenTopic()
                                .setTopic("s")
                                .setPartitions(List.of(1)))),
                12);
        ask("session with an old epoch", unchanged.apply(11), 12);
        ask("session that changes to IDs", unchanged.apply(12), 13);
        ask("close a session", fetch("s", 0, 0).setSessionId(id), 12);
        ask("closed session", unchanged.apply(12), 12);
    }

    private void cluster() {
        ask("describe cluster", new DescribeClusterRequestData(), 1);
        ask("describe controllers", new DescribeClusterRequestData().setEndpointType((byte) 2), 1);
        ask(
                "versions with an invalid client name",
                new ApiVersionsRequestData().setClientSoftwareName("a b").setClientSoftwareVersion("1"),
                3);
        for (int version : new int[] {0, 1, 4, 7, 9, 12}) {
            ask("metadata v" + version, metadata(true, "ids"), version);
        }
        ask("metadata of no topics", metadata(true), 12);
        ask("metadata twice", metadata(true, "ids", "ids"), 12);
        ask("metadata of a missing topic", metadata(false, "missing"), 12);
        ask("metadata of an invalid name", metadata(true, "a b"), 12);
        ask("metadata of an invalid name without creation", metadata(false, "a b"), 12);
        ask("metadata of an empty name", metadata(true, ""), 12);
        ask("metadata that creates", metadata(true, "automatic"), 12);
        Uuid id = client.call(metadata(false, "ids"), 12, MetadataResponseData.class)
                .topics()
                .find("ids")
                .topicId();
        ask("metadata by ID", byId(id), 12);
        ask("metadata by an unknown ID", byId(new Uuid(7, 7)), 12);
        ask("metadata with operations", metadata(false, "ids").setIncludeTopicAuthorizedOperations(true), 12);
    }

    private void writes() {
        ask(
                "produce",
                produce("t", 0, batch(record(1_000, "a", "1"), record(3_000, null, "2"), record(2_000, "c", null))),
                9);
        ask("produce v3", produce("t", 0, batch(record(4_000, "d", "4"))).setAcks((short) 1), 3);
        ask(
                "produce gzip",
                produce(
                        "t",
                        0,
                        MemoryRecords.withRecords(
                                Compression.gzip().build(), record(9_000, "e", "5"), record(5_000, "f", "6"))),
                7);
        ask(
                "produce zstd",
                produce("t", 1, MemoryRecords.withRecords(Compression.zstd().build(), record(1, "z", "z"))),
                7);
        awaitLeader("automatic", 0);
        ask("produce with a base offset", produce("automatic", 0, edited(one(), it -> it.putLong(0, 77))), 9);
        ask("produce with append time", produce("small", 0, one()), 9);
        ask("produce without a timestamp", produce("compact", 0, batch(record(-1, "k", "v"))), 9);
    }

    private void invalidWrites() {
        ask(
                "produce zstd v6",
                produce("t", 1, MemoryRecords.withRecords(Compression.zstd().build(), record(1, "z", "z"))),
                6);
        ask("produce to a missing topic", produce("missing", 0, one()), 9);
        ask("produce to an invalid name", produce("a b", 0, one()), 9);
        ask("produce to a missing partition", produce("t", 9, one()), 9);
        ask("produce to a negative partition", produce("t", -1, one()), 9);
        ask("produce with acks 2", produce("t", 0, one()).setAcks((short) 2), 9);
        ask(
                "produce to a missing topic with acks 0",
                produce("missing", 0, one()).setAcks((short) 0),
                9);
        ask("produce too much", produce("small", 0, batch(record(1, "k", "v".repeat(300)))), 9);
        ask("produce no key to a compacted topic", produce("compact", 0, batch(record(1, null, "v"))), 9);
        ask(
                "produce two invalid records among valid ones",
                produce(
                        "compact",
                        0,
                        batch(record(1, "k", "v"), record(1, null, "v"), record(1, "k", "v"), record(1, null, "v"))),
                9);
        ask("produce no bytes", produce("t", 0, MemoryRecords.EMPTY), 9);
        ByteBuffer flipped = one().buffer();
        ask(
                "produce a wrong checksum",
                produce("t", 0, MemoryRecords.readableRecords(flipped.put(flipped.limit() - 2, (byte) 0))),
                9);
        ask(
                "produce half a batch",
                produce("t", 0, MemoryRecords.readableRecords(one().buffer().limit(65))),
                9);
        ask(
                "produce two batches",
                produce(
                        "t",
                        0,
                        MemoryRecords.readableRecords(ByteBuffer.allocate(2 * one().sizeInBytes())
                                .put(one().buffer())
                                .put(one().buffer())
                                .flip())),
                9);
        ask(
                "produce format 1",
                produce("t", 0, MemoryRecords.withRecords((byte) 1, Compression.NONE, record(1, "k", "v"))),
                9);
        ask("produce a wrong count", produce("t", 0, edited(one(), it -> it.putInt(57, 2))), 9);
        ask("produce a wrong last offset", produce("t", 0, edited(one(), it -> it.putInt(23, 5))), 9);
        ask("produce a control batch", produce("t", 0, edited(one(), it -> it.putShort(21, (short) 0x20))), 9);
        ask("produce an unknown codec", produce("t", 0, edited(one(), it -> it.putShort(21, (short) 6))), 9);
        ask("produce invalid gzip", produce("t", 0, edited(one(), it -> it.putShort(21, (short) 1))), 9);
        ask("produce a timestamp far ahead", produce("compact", 0, batch(record(Long.MAX_VALUE / 2, "k", "v"))), 9);
    }

    private void idempotence() {
        Await.until(
                "producer IDs are available",
                () -> client.call(initProducerId(null), 4, InitProducerIdResponseData.class)
                                .errorCode()
                        == 0);
        long id = ((InitProducerIdResponseData) ask("producer ID", initProducerId(null), 4)).producerId();
        ask("producer ID again", initProducerId(null).setProducerId(id).setProducerEpoch((short) 0), 4);
        ask("producer ID without an epoch", initProducerId(null).setProducerId(id), 4);
        ask("producer ID for an empty transactional ID", initProducerId(""), 4);
        ask("sequence 0", sequenced(id, 0, 0), 9);
        ask("sequence 0 again", sequenced(id, 0, 0), 9);
        ask("sequence with a gap", sequenced(id, 0, 2), 9);
        for (int sequence = 1; sequence <= 6; sequence++) {
            ask("sequence " + sequence, sequenced(id, 0, sequence), 9);
        }
        ask("sequence 2 again", sequenced(id, 0, 2), 9);
        ask("sequence that is forgotten", sequenced(id, 0, 1), 9);
        ask("new epoch that does not start at 0", sequenced(id, 1, 7), 9);
        ask("new epoch", sequenced(id, 1, 0), 9);
        ask("old epoch", sequenced(id, 0, 7), 9);
        ask("unknown producer that does not start at 0", sequenced(id + 500, 0, 3), 9);
    }

    private void reads() {
        for (int version : new int[] {4, 7, 11, 12}) {
            ask("fetch v" + version, fetch("t", 0, 0), version);
        }
        ask("fetch inside a batch", fetch("t", 0, 5), 12);
        ask("fetch committed", fetch("t", 0, 3).setIsolationLevel((byte) 1), 12);
        ask("fetch at the end", fetch("t", 0, 6).setMinBytes(1).setMaxWaitMs(20), 12);
        ask("fetch after the end", fetch("t", 0, 7), 12);
        ask("fetch a negative offset", fetch("t", 0, -1), 12);
        ask("fetch one byte", fetch("t", 0, 0).setMaxBytes(1), 12);
        ask(
                "fetch one byte of each partition",
                fetch(
                        "t",
                        new FetchPartition().setPartitionMaxBytes(1),
                        new FetchPartition().setPartition(1).setPartitionMaxBytes(1)),
                12);
        ask("fetch no bytes", fetch("t", 0, 0).setMaxBytes(0), 12);
        ask("fetch zstd v9", fetch("t", 1, 0), 9);
        ask("fetch a missing topic", fetch("missing", 0, 0).setMinBytes(1).setMaxWaitMs(20_000), 12);
        ask("fetch a missing partition", fetch("t", 9, 0), 12);
        ask("fetch no partitions", new FetchRequestData(), 12);
        ask(
                "fetch with a later epoch",
                fetch("t", new FetchPartition().setCurrentLeaderEpoch(1_000).setPartitionMaxBytes(1_000)),
                12);
        ask("fetch in an unknown session", fetch("t", 0, 0).setSessionId(5).setSessionEpoch(3), 12);
    }

    private void offsets() {
        for (long time : new long[] {-1, -2, -3, -4, -9, 0, 1_001, 2_000, 5_000, 9_001}) {
            ask("offset at " + time, listOffsets("t", 0, time), 7);
        }
        ask("offset v1", listOffsets("t", 0, -1), 1);
        ask("offset of the highest timestamp v6", listOffsets("t", 0, -3), 6);
        ask("offset twice", listOffsets("t", 0, -1, -2), 7);
        ask("offset of a missing topic", listOffsets("missing", 0, -1), 7);
        ask("offset of a missing partition", listOffsets("t", 9, -1), 7);
        ask("end of epoch 0", endOfEpoch("t", 0), 4);
        ask("end of no epoch", endOfEpoch("t", -1), 4);
        ask("end of a later epoch", endOfEpoch("t", 1_000), 4);
        ask("end of an epoch of a missing topic", endOfEpoch("missing", 0), 4);
    }

    private void currentVersions() {
        ask("create for current versions", createTopic("current", 3, 1), 4);
        for (int partition = 0; partition < 3; partition++) {
            awaitLeader("current", partition);
        }
        MetadataResponseData metadata = (MetadataResponseData) ask("metadata v13", metadata(false, "current"), 13);
        Uuid id = metadata.topics().find("current").topicId();
        Uuid unknown = new Uuid(7, 7);
        ask("produce v12", produce("current", 0, one()), 12);
        ask("produce by ID", produce(id, 0, one()), 13);
        ask("produce by an unknown ID", produce(unknown, 0, one()), 13);
        ask("produce by ID to a missing partition", produce(id, 9, one()), 13);
        for (int version : new int[] {13, 15, 18}) {
            ask("fetch by ID v" + version, fetch(id, 0, 1), version);
        }
        ask("fetch by an unknown ID", fetch(unknown, 0, 0), 18);
        ask("fetch by the zero ID", fetch(Uuid.ZERO_UUID, 0, 0), 18);
        ask("fetch by ID from a missing partition", fetch(id, 9, 0), 18);
        for (int[] timeAndVersion : new int[][] {{-4, 8}, {-5, 8}, {-5, 9}, {-6, 10}, {-6, 11}, {-7, 11}}) {
            ask(
                    "offset at " + timeAndVersion[0] + " v" + timeAndVersion[1],
                    listOffsets("current", 0, timeAndVersion[0]),
                    timeAndVersion[1]);
        }
        ask("describe cluster with fenced brokers", new DescribeClusterRequestData().setIncludeFencedBrokers(true), 2);
        ApiVersionsRequestData versions =
                new ApiVersionsRequestData().setClientSoftwareName("a").setClientSoftwareVersion("1");
        ask(
                "versions of another cluster",
                versions.duplicate().setClusterId("other").setNodeId(1),
                5);
        ask(
                "versions of another broker",
                versions.duplicate().setClusterId(metadata.clusterId()).setNodeId(2),
                5);
        ask("versions of a broker without a cluster", versions.duplicate().setNodeId(1), 5);

        awaitCoordinator();
        for (Uuid topic : List.of(id, unknown)) {
            String which = topic.equals(id) ? "ID" : "an unknown ID";
            OffsetCommitRequestData commit = commit("by-id", "", 0, 1, "");
            commit.topics().get(0).setTopicId(topic);
            ask("commit by " + which, commit, 10);
            ask(
                    "committed by " + which,
                    committedById(List.of(
                            new OffsetFetchRequestTopics().setTopicId(topic).setPartitionIndexes(List.of(0, 1)))),
                    10);
        }
        ask("all committed by ID", committedById(null), 10);
        ask("delete a group v3", new DeleteGroupsRequestData().setGroupsNames(List.of("by-id")), 3);
    }

    private static OffsetFetchRequestData committedById(List<OffsetFetchRequestTopics> topics) {
        return new OffsetFetchRequestData()
                .setGroups(List.of(
                        new OffsetFetchRequestGroup().setGroupId("by-id").setTopics(topics)));
    }

    private void inspection() {
        ask("partitions", Requests.topicPartitions("t", "current"), 0);
        ask("partitions of missing and invalid topics", Requests.topicPartitions("missing", "a b"), 0);
        ask("first page of partitions", Requests.topicPartitions("t", "current").setResponsePartitionLimit(2), 0);
        ask(
                "page that ends with a topic",
                Requests.topicPartitions("t", "current").setResponsePartitionLimit(3),
                0);
        var cursor = new DescribeTopicPartitionsRequestData.Cursor()
                .setTopicName("current")
                .setPartitionIndex(2);
        ask(
                "next page of partitions",
                Requests.topicPartitions("t", "current")
                        .setResponsePartitionLimit(2)
                        .setCursor(cursor),
                0);
        ask(
                "page of all topics",
                Requests.topicPartitions().setResponsePartitionLimit(2).setCursor(cursor),
                0);
        ask("page of another topic", Requests.topicPartitions("t").setCursor(cursor), 0);
        ask("log directory", Requests.logDirs("current", 0), 5);
        ask("log directory of an empty partition", Requests.logDirs("current", 1, 9), 1);
        ask("log directory of a missing topic", Requests.logDirs("missing", 0), 4);
        ask("log directory of no topics", new DescribeLogDirsRequestData(), 4);
        String directory = client.call(Requests.logDirs("current", 0), 5, DescribeLogDirsResponseData.class)
                .results()
                .get(0)
                .logDir();
        ask("move a replica to its directory", Requests.moveReplica(directory, "current", 0), 2);
        ask("move a replica to a missing directory", Requests.moveReplica("/missing", "current", 0), 2);
        ask("move a missing replica", Requests.moveReplica(directory, "current", 9), 1);
        ask("quorum", Requests.quorum("__cluster_metadata"), 1);
        ask("quorum with nodes", Requests.quorum("__cluster_metadata"), 2);
        ask("quorum of a topic", Requests.quorum("t"), 2);
        ask("client metrics", new ListConfigResourcesRequestData(), 0);
        for (byte type : new byte[] {4, 16, 32, 99}) {
            ask(
                    "config resources of type " + type,
                    new ListConfigResourcesRequestData().setResourceTypes(List.of(type)),
                    1);
        }
    }

    private void groups() {
        awaitCoordinator();
        ask("coordinator", new FindCoordinatorRequestData().setKey("g"), 3);
        ask("coordinators", new FindCoordinatorRequestData().setCoordinatorKeys(List.of("g", "h")), 4);
        ask("committed by a missing group", committed("g", "t"), 7);
        ask("describe a missing group", new DescribeGroupsRequestData().setGroups(List.of("g")), 5);
        ask("delete a missing group", new DeleteGroupsRequestData().setGroupsNames(List.of("g")), 2);
        ask("heartbeat in a missing group", heartbeat("g", "m", 1), 4);
        ask("sync in a missing group", sync("g", "m", 1), 4);
        ask("leave a missing group", leave("g", "m"), 4);
        ask(
                "commit as a member of a missing group",
                commit("g", "t", 0, 1, "").setGenerationIdOrMemberEpoch(1).setMemberId("m"),
                8);
        ask("delete an offset of a missing group", deleteOffset("g", "t"), 0);
        ask("join without a group", join("", ""), 7);
        ask("join with a short session", join("g", "").setSessionTimeoutMs(1), 7);
        ask("join as an unknown member", join("g", "m"), 7);
        String member = ((JoinGroupResponseData) ask("join without an ID", join("g", ""), 7)).memberId();
        int generation = ((JoinGroupResponseData) ask("join", join("g", member), 7)).generationId();
        ask(
                "commit before sync",
                commit("g", "t", 0, 1, "")
                        .setGenerationIdOrMemberEpoch(generation)
                        .setMemberId(member),
                8);
        ask("sync in another generation", sync("g", member, generation + 1), 4);
        ask("sync", sync("g", member, generation), 4);
        ask("join with another protocol type", join("g", "").setProtocolType("other"), 3);
        ask("heartbeat", heartbeat("g", member, generation), 4);
        ask("heartbeat in another generation", heartbeat("g", member, generation + 1), 4);
        ask("heartbeat of an unknown member", heartbeat("g", "m", generation), 4);
        ask(
                "commit",
                commit("g", "t", 0, 2, "note")
                        .setGenerationIdOrMemberEpoch(generation)
                        .setMemberId(member),
                8);
        ask(
                "commit in another generation",
                commit("g", "t", 0, 3, "")
                        .setGenerationIdOrMemberEpoch(generation + 1)
                        .setMemberId(member),
                8);
        ask("commit from outside", commit("g", "t", 0, 3, ""), 8);
        ask("committed", committed("g", "t"), 7);
        ask("describe a group", new DescribeGroupsRequestData().setGroups(List.of("g")), 5);
        ask("list groups", new ListGroupsRequestData(), 5);
        ask("delete a group with members", new DeleteGroupsRequestData().setGroupsNames(List.of("g")), 2);
        ask("leave as an unknown member", leave("g", "m"), 4);
        ask("leave", leave("g", member), 4);
        ask("commit backward", commit("g", "t", 0, 1, null), 8);
        ask("commit to a missing topic", commit("g", "missing", 0, 1, ""), 8);
        ask("commit to a missing partition", commit("g", "t", 9, 1, ""), 8);
        ask("commit with long metadata", commit("g", "t", 0, 1, "m".repeat(5_000)), 8);
        ask("all committed", committed("g", null), 7);
        ask("delete an offset", deleteOffset("g", "t"), 0);
        ask("committed after deletion", committed("g", "t"), 7);
    }

    private void administration() {
        ask("configs", describeConfigs("compact", "cleanup.policy"), 4);
        ask("default configs", describeConfigs("t", "retention.ms"), 4);
        ask("configs of a missing topic", describeConfigs("missing", "retention.ms"), 4);
        ask("set a config", alterConfig("t", 0, "retention.ms", "-1"), 1);
        ask("set an invalid config", alterConfig("t", 0, "cleanup.policy", "tidy"), 1);
        ask("append to a number", alterConfig("t", 2, "retention.ms", "1"), 1);
        ask("set a config of a missing topic", alterConfig("missing", 0, "retention.ms", "1000"), 1);
        ask("reset configs", resetConfigs("small"), 2);
        ask("delete records", deleteRecords("t", 0, 1), 2);
        ask("delete fewer records", deleteRecords("t", 0, 0), 2);
        ask("delete records after the end", deleteRecords("t", 0, 99), 2);
        ask("delete records of a missing topic", deleteRecords("missing", 0, 0), 2);
        ask("fetch deleted records", fetch("t", 0, 0), 12);
        ask("fetch the rest of a batch", fetch("t", 0, 1), 12);
        ask("offset at the new start", listOffsets("t", 0, -2), 7);
        ask("offset of a deleted time", listOffsets("t", 0, 0), 7);
        ask("delete all records", deleteRecords("t", 0, -1), 2);
        ask("fewer partitions", createPartitions("t", 1), 3);
        ask("as many partitions", createPartitions("t", 2), 3);
        ask("partitions of a missing topic", createPartitions("missing", 2), 3);
        ask("more partitions", createPartitions("ids", 2), 3);
        awaitLeader("ids", 1);
        awaitLeader("ids", 0);
        ask("offset after more partitions", listOffsets("ids", 0, -2), 7);
        ask("delete a topic", deleteTopic("compact"), 5);
        ask("delete a missing topic", deleteTopic("missing"), 5);
    }

    private void replicas() {
        ask("create with an assignment", Requests.createAssigned("placed", 0, 1), 4);
        ask("create with a gap in the assignment", Requests.createAssigned("x", 0, 2), 4);
        CreateTopicsRequestData counted = Requests.createAssigned("x", 0);
        counted.topics().find("x").setNumPartitions(1);
        ask("create with an assignment and a count", counted, 4);
        awaitLeader("placed", 1);
        ask("reassign to the same replicas", Requests.reassign("placed", 0, 1), 1);
        ask("reassign to a missing broker", Requests.reassign("placed", 0, 9), 1);
        ask("reassign a missing partition", Requests.reassign("placed", 9, 1), 0);
        ask("reassign a missing topic", Requests.reassign("missing", 0, 1), 0);
        ask("cancel a reassignment", Requests.reassign("placed", 0), 1);
        ask("reassignments", Requests.reassignments("placed"), 0);
        ask("reassignments of a missing topic", Requests.reassignments("missing"), 0);
        ask("all reassignments", Requests.reassignments("").setTopics(null), 0);
        ask("preferred election", Requests.electLeader("placed", 0), 0);
        ask("unclean election", Requests.electLeader("placed", 0).setElectionType((byte) 1), 2);
        ask("election in a missing partition", Requests.electLeader("placed", 9), 2);
        ask("election in a missing topic", Requests.electLeader("missing", 0), 2);
    }

    private void topicConfigs() {
        ask("create again with an invalid config", createTopic("placed", 1, 1, "retention.ms", "soon"), 4);
        ask(
                "create with contradictory lags",
                createTopic("x", 1, 1, "min.compaction.lag.ms", "2", "max.compaction.lag.ms", "1"),
                4);
        ask("create with remote storage", createTopic("x", 1, 1, "remote.storage.enable", "true"), 4);
        ask(
                "create with write rules",
                createTopic(
                        "ruled",
                        1,
                        1,
                        "cleanup.policy",
                        "",
                        "compression.type",
                        "snappy",
                        "message.timestamp.before.max.ms",
                        "60000",
                        "max.decompressed.message.bytes",
                        "400"),
                4);
        awaitLeader("ruled", 0);
        ask("empty cleanup policy", describeConfigs("ruled", "cleanup.policy"), 4);
        ask("produce an old timestamp", produce("ruled", 0, one()), 9);
        ask(
                "produce an old timestamp after a valid one",
                produce("ruled", 0, batch(record(-1, "k", "v"), record(1, "k", "v"))),
                9);
        ask(
                "produce a record that expands too much",
                produce(
                        "ruled",
                        0,
                        MemoryRecords.withRecords(Compression.gzip().build(), record(-1, "k", "v".repeat(500)))),
                9);
        ask("produce for the topic's codec", produce("ruled", 0, batch(record(-1, "k", "v".repeat(99)))), 9);
        ask("fetch the topic's codec", fetch("ruled", 0, 0), 12);
        ask("delete records without a cleanup policy", deleteRecords("ruled", 0, 1), 2);
    }

    private static MemoryRecords one() {
        return batch(record(1, "k", "v"));
    }

    private static ProduceRequestData sequenced(long id, int epoch, int sequence) {
        return produce(
                "ids",
                0,
                MemoryRecords.withIdempotentRecords(
                        Compression.NONE, id, (short) epoch, sequence, record(1, "k", "v")));
    }

    private static MetadataRequestData byId(Uuid id) {
        return new MetadataRequestData()
                .setTopics(List.of(new MetadataRequestTopic().setName(null).setTopicId(id)));
    }

    private void awaitCoordinator() {
        Await.until(
                "the coordinator is ready",
                () -> client.call(new FindCoordinatorRequestData().setKey("g"), 3, FindCoordinatorResponseData.class)
                                        .errorCode()
                                == 0
                        && client.call(committed("g", "t"), 7, OffsetFetchResponseData.class)
                                        .errorCode()
                                == 0);
    }

    private void awaitLeader(String topic, int partition) {
        Await.until(
                topic + "-" + partition + " has a leader",
                () -> client.call(listOffsets(topic, partition, -1), 7, ListOffsetsResponseData.class)
                                        .topics()
                                        .get(0)
                                        .partitions()
                                        .get(0)
                                        .errorCode()
                                == 0
                        && client
                                .call(metadata(false, topic), 12, MetadataResponseData.class)
                                .topics()
                                .find(topic)
                                .partitions()
                                .stream()
                                .anyMatch(it -> it.partitionIndex() == partition && it.leaderId() > 0));
    }

    private ApiMessage ask(String name, ApiMessage request, int version) {
        Optional<ApiMessage> response = client.send(request, version);
        if (responses.put(name, response.map(ResponseText::of).orElse("connection closed")) != null) {
            throw new IllegalStateException("two cases are named " + name);
        }
        return response.orElse(null);
    }
}
