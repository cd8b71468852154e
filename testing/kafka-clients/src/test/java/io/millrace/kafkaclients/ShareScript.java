package io.millrace.kafkaclients;

import static io.millrace.kafkaclients.RawShareConsumer.ACCEPT;
import static io.millrace.kafkaclients.RawShareConsumer.REJECT;
import static io.millrace.kafkaclients.RawShareConsumer.RELEASE;
import static io.millrace.kafkaclients.RawShareConsumer.RENEW;
import static io.millrace.kafkaclients.RawShareConsumer.range;
import static io.millrace.kafkaclients.ShareRequests.alter;
import static io.millrace.kafkaclients.ShareRequests.config;
import static io.millrace.kafkaclients.ShareRequests.configure;
import static io.millrace.kafkaclients.ShareRequests.delete;
import static io.millrace.kafkaclients.ShareRequests.heartbeat;
import static io.millrace.kafkaclients.ShareRequests.offsets;

import io.millrace.common.metadata.GroupConfigs;
import io.millrace.testkit.Await;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Sends a fixed series of requests about share groups, many of them wrong, to a cluster of one broker. */
final class ShareScript {
    private final int port;
    private final RawClient client;
    private final Map<String, String> responses = new LinkedHashMap<>();

    private ShareScript(int port, RawClient client) {
        this.port = port;
        this.client = client;
    }

    /** Returns each response by the name of its case. */
    static Map<String, String> run(int port) {
        try (RawClient client = new RawClient(port)) {
            ShareScript script = new ShareScript(port, client);
            script.configs();
            script.members();
            script.sessions();
            script.acknowledgments();
            script.attempts();
            script.connections();
            script.closes();
            script.closesOfTheJavaClient();
            script.administration();
            return script.responses;
        }
    }

    private void configs() {
        var versions = client.call(
                new ApiVersionsRequestData().setClientSoftwareName("raw").setClientSoftwareVersion("1"),
                4,
                ApiVersionsResponseData.class);
        responses.put("feature", String.valueOf(versions.finalizedFeatures().find("share.version")));
        GroupConfigs.all()
                .forEach(
                        known -> responses.put("default of " + known.name(), "'" + value("unset", known.name()) + "'"));
        for (String config : List.of(
                "share.auto.offset.reset=none",
                "share.auto.offset.reset=by_duration:PT1H",
                "share.auto.offset.reset=by_duration:-PT1H",
                "share.isolation.level=dirty",
                "share.delivery.count.limit=1",
                "share.delivery.count.limit=many",
                "share.record.lock.duration.ms=10",
                "share.record.lock.duration.ms=600000",
                "share.session.timeout.ms=5000",
                "share.partition.max.record.locks=1",
                "errors.deadletterqueue.topic.name=__x",
                "unheard=1",
                "consumer.session.timeout.ms=50000",
                "consumer.session.timeout.ms=10",
                "consumer.heartbeat.interval.ms=6000",
                "consumer.heartbeat.interval.ms=50000")) {
            ask("set " + config, configure("g", config).setValidateOnly(true), 1);
        }
        ask("configure no group", configure("", "share.delivery.count.limit=3"), 1);
    }

    private void members() {
        client.send(new FindCoordinatorRequestData().setKey("members"), 3);
        try (RawShareConsumer consumer = start("members", 1)) {
            int epoch = consumer.join();
            ask("heartbeat", heartbeat("members", consumer.member, epoch), 1);
            ask("heartbeat with a subscription", heartbeat("members", consumer.member, epoch, "members"), 1);
            ask("heartbeat with a future epoch", heartbeat("members", consumer.member, epoch + 5), 1);
            ask("heartbeat with a negative epoch", heartbeat("members", consumer.member, -2), 1);
            ask("heartbeat of a stranger", heartbeat("members", "stranger", 1), 1);
            ask("heartbeat to a missing group", heartbeat("missing", "stranger", 1), 1);
            ask("join without topics", heartbeat("members", "new", 0), 1);
            ask("join without a member ID", heartbeat("members", "", 0, "members"), 1);
            ask("join without a group ID", heartbeat("", "new", 0, "members"), 1);
            ask("describe", describe("members"), 1);
            ask("describe a missing group", describe("missing"), 1);
            ask("list", new ListGroupsRequestData().setTypesFilter(List.of("share")), 5);
            client.send(Requests.commit("plain", "members", 0, 0, ""), 8);
            ask("join a consumer group", heartbeat("plain", "new", 0, "members"), 1);
            ask("describe a consumer group", describe("plain"), 1);
            ask("alter a consumer group", alter("plain", "members", 0, 0), 0);
            ask(
                    "describe as a consumer group",
                    new ConsumerGroupDescribeRequestData().setGroupIds(List.of("members")),
                    1);
            ask("alter with a member", alter("members", "members", 0, 0), 0);
            ask("delete offsets with a member", delete("members", "members"), 0);
            ask("delete with a member", new DeleteGroupsRequestData().setGroupsNames(List.of("members")), 2);
            ask("leave", heartbeat("members", consumer.member, -1), 1);
            ask("join as a classic member", Requests.join("members", ""), 3);
            ask("commit as a consumer", Requests.commit("members", "members", 0, 0, ""), 8);
            ask("committed offset", Requests.committed("members", "members"), 7);
        }
    }

    private void sessions() {
        try (RawShareConsumer consumer = start("sessions", 10, 10, 10)) {
            consumer.join();
            responses.put(
                    "fetch without a session", consumer.send(consumer.fetch(1).setShareSessionEpoch(1)));
            responses.put("close without a session", consumer.closeSession());
            responses.put("open with ShareAcknowledge", consumer.acknowledge(0, 0, ACCEPT));
            responses.put("open with an acknowledgment", consumer.send(accepting(consumer.fetch(1), 0, 0)));
            responses.put(
                    "fetch without a member", consumer.send(consumer.fetch(1).setMemberId(null)));
            responses.put(
                    "whole batch",
                    consumer.take(() ->
                            consumer.fetch(3).setShareAcquireMode((byte) 0).setBatchSize(500)));
            responses.put(
                    "fetch with a wrong epoch", consumer.send(consumer.fetch(1).setShareSessionEpoch(9999)));
            responses.put(
                    "acknowledge with a wrong epoch",
                    consumer.send(consumer.acknowledgment().setShareSessionEpoch(9999)));
            responses.put(
                    "accept and fetch three",
                    consumer.send(accepting(consumer.fetch(3), 0, 9).setMaxWaitMs(20_000)));
            responses.put(
                    "fetch one byte", consumer.take(() -> consumer.fetch(100).setMaxBytes(1)));
            consumer.acknowledge(consumer.take(100), ACCEPT);
            client.send(Requests.produce("sessions", 0, Requests.batch(Requests.record(1, "k", "v"))), 9);
            responses.put("fetch no bytes", consumer.send(consumer.fetch(100).setMaxBytes(0)));
            responses.put("close", consumer.closeSession());
            responses.put("after a close", consumer.take(3));
            ShareFetchRequestData unknown = consumer.fetch(1).setShareSessionEpoch(0);
            unknown.topics().iterator().next().setTopicId(new Uuid(7, 7));
            responses.put("unknown topic", consumer.send(unknown));
            responses.put("renew and fetch", consumer.send(consumer.fetch(1).setIsRenewAck(true)));
        }
    }

    private void acknowledgments() {
        try (RawShareConsumer consumer = start("acks", 10, 10);
                RawShareConsumer other = new RawShareConsumer(new RawClient(port), "acks", "acks")) {
            consumer.join();
            responses.put("first consumer", consumer.take(10));
            responses.put("second consumer", other.take(10));
            responses.put("accept foreign records", other.acknowledge(0, 9, ACCEPT));
            responses.put("accept own and foreign records", consumer.acknowledge(5, 12, ACCEPT));
            responses.put("accept future records", consumer.acknowledge(50, 51, ACCEPT));
            responses.put("reversed offsets", consumer.acknowledge(5, 4, ACCEPT));
            responses.put(
                    "descending ranges",
                    consumer.send(consumer.acknowledgment(range(5, 6, ACCEPT), range(1, 2, ACCEPT))));
            responses.put("no type", consumer.acknowledge(0, 1));
            responses.put("too few types", consumer.acknowledge(0, 2, ACCEPT, ACCEPT));
            responses.put("unknown type", consumer.acknowledge(0, 0, 9));
            responses.put("renew without the flag", consumer.send(consumer.acknowledgment(range(0, 0, RENEW))));
            responses.put("renew", consumer.acknowledge(0, 9, RENEW));
            responses.put("mixed types", consumer.acknowledge(0, 5, ACCEPT, REJECT, RELEASE, RELEASE, ACCEPT, 0));
            responses.put("accept below the start", consumer.acknowledge(0, 0, ACCEPT));
            responses.put("accept again", consumer.acknowledge(4, 4, ACCEPT));
            responses.put("accept a released record", consumer.acknowledge(2, 2, ACCEPT));
            responses.put("released records", other.take(10));
            responses.put("accept out of order", other.acknowledge(10, 19, ACCEPT));
            ask("offsets and lag", offsets("acks", null), 1);
            consumer.client.close();
            responses.put("after a broken connection", other.take(10));
        }
    }

    private void attempts() {
        client.send(configure("attempts", "share.delivery.count.limit=5"), 1);
        try (RawShareConsumer consumer = start("attempts", 8)) {
            consumer.join();
            List<String> deliveries = new ArrayList<>();
            while (deliveries.size() < 40 && !deliveries.contains("7-7#5")) {
                String locked = consumer.take(() -> consumer.fetch(500).setShareAcquireMode((byte) 0));
                deliveries.add(locked);
                consumer.acknowledge(locked, RELEASE);
            }
            responses.put("always released", String.join(", ", deliveries));
        }
    }

    /** franz-go fetches on one connection, and acknowledges on another. */
    private void connections() {
        try (RawShareConsumer consumer = start("connections", 10, 10, 10);
                RawShareConsumer other = new RawShareConsumer(new RawClient(port), "connections", "connections");
                RawClient second = new RawClient(port)) {
            consumer.join();
            responses.put("fetch on the first connection", consumer.take(10));
            responses.put("accept on the second", consumer.on(second, () -> consumer.acknowledge(0, 9, ACCEPT)));
            responses.put("fetch on the second", consumer.on(second, () -> consumer.take(10)));
            second.close();
            responses.put("accept after the second has closed", consumer.acknowledge(10, 19, ACCEPT));
            responses.put("fetch on the first again", consumer.take(10));
            responses.put("close on the second", consumer.on(second, consumer::closeSession));
            responses.put(
                    "fetch after that close", consumer.send(consumer.fetch(1).setShareSessionEpoch(1)));
            responses.put("records of that session", other.take(10));
        }
    }

    private void closes() {
        try (RawShareConsumer consumer = start("closes", 1)) {
            consumer.join();
            List<String> deliveries = new ArrayList<>();
            while (deliveries.size() < 10 && !deliveries.contains("0-0#5")) {
                deliveries.add(consumer.take(1));
                consumer.closeSession();
            }
            responses.put("always closed", String.join(", ", deliveries));
            client.send(Requests.produce("closes", 0, Requests.batch(Requests.record(1, "k", "v"))), 9);
            consumer.acknowledge(consumer.take(1), RELEASE);
            deliveries.clear();
            for (int i = 0; i < 3; i++) {
                deliveries.add(consumer.take(1));
                consumer.closeSession();
            }
            responses.put("released and then closed", String.join(", ", deliveries));
        }
    }

    /** The application fails on a record, and closes its consumer. */
    private void closesOfTheJavaClient() {
        start("thrown", 1).close();
        List<Short> counts = new ArrayList<>();
        while (counts.size() < 10 && !counts.contains((short) 5)) {
            try (var consumer = new KafkaShareConsumer<>(
                    Map.<String, Object>of("bootstrap.servers", "127.0.0.1:" + port, "group.id", "thrown"),
                    new StringDeserializer(),
                    new StringDeserializer())) {
                consumer.subscribe(List.of("thrown"));
                counts.add(
                        ShareGroupsIT.poll(consumer, 1).get(0).deliveryCount().orElseThrow());
            }
        }
        responses.put("always closed by Java's client", counts.toString());
    }

    private void administration() {
        try (RawShareConsumer consumer = start("reset", 10)) {
            ask("offsets of a missing group", offsets("reset", null), 1);
            ask("an offset of a missing group", offsets("reset", "reset"), 1);
            ask("delete offsets of a missing group", delete("reset", "reset"), 0);
            ask("alter a missing group", alter("reset", "reset", 0, 4), 0);
            ask("alter a missing topic", alter("reset", "missing", 0, 4), 0);
            ask("alter a missing partition", alter("reset", "reset", 9, 4), 0);
            ask("altered offset", offsets("reset", "reset"), 1);
            ask("altered offset v0", offsets("reset", "reset"), 0);
            ask("offset of a missing topic", offsets("reset", "missing"), 1);
            responses.put("after altering", consumer.take(500));
            consumer.closeSession();
            ask("delete offsets of an unread topic", delete("reset", "acks"), 0);
            ask("delete offsets", delete("reset", "reset"), 0);
            ask("deleted offsets", offsets("reset", null), 1);
            ask("delete", new DeleteGroupsRequestData().setGroupsNames(List.of("reset")), 2);
            responses.put("config of a deleted group", value("reset", "share.auto.offset.reset"));
        }
    }

    /** Creates a topic with batches of some sizes, and a consumer of a group of the same name that starts at the beginning. */
    private RawShareConsumer start(String name, int... batches) {
        client.send(Requests.createTopic(name, 1, 1), 7);
        client.send(configure(name, "share.auto.offset.reset=earliest"), 1);
        Await.until("the config", () -> value(name, "share.auto.offset.reset").equals("earliest"));
        Await.until(
                "a leader",
                () -> ResponseText.of(client.send(Requests.listOffsets(name, 0, -1), 7)
                                .orElseThrow())
                        .contains("NONE"));
        for (int size : batches) {
            client.send(
                    Requests.produce(
                            name,
                            0,
                            Requests.batch(Collections.nCopies(size, Requests.record(1, "k", "v"))
                                    .toArray(SimpleRecord[]::new))),
                    9);
        }
        return new RawShareConsumer(new RawClient(port), name, name);
    }

    private static ShareFetchRequestData accepting(ShareFetchRequestData fetch, long first, long last) {
        fetch.topics()
                .iterator()
                .next()
                .partitions()
                .iterator()
                .next()
                .acknowledgementBatches()
                .add(new ShareFetchRequestData.AcknowledgementBatch()
                        .setFirstOffset(first)
                        .setLastOffset(last)
                        .setAcknowledgeTypes(List.of((byte) ACCEPT)));
        return fetch;
    }

    private static ShareGroupDescribeRequestData describe(String group) {
        return new ShareGroupDescribeRequestData().setGroupIds(List.of(group));
    }

    private String value(String group, String name) {
        return ShareRequests.value(client, group, name);
    }

    /** Kafka takes an extra epoch to prepare a new topic, and a share group has no use for leader epochs. */
    private void ask(String name, ApiMessage request, int version) {
        responses.put(
                name,
                ResponseText.of(client.send(request, version).orElseThrow())
                        .replaceAll("Epoch=[1-9]\\d*", "Epoch=*")
                        .replace(" leaderEpoch=-1", " leaderEpoch=*"));
    }
}
