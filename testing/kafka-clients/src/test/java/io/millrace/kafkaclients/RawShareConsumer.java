package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareFetchResponse;

/** A share session for one topic that sends exactly the requests which a test names. Acknowledgments concern partition 0. */
final class RawShareConsumer implements AutoCloseable {
    static final int ACCEPT = 1;
    static final int RELEASE = 2;
    static final int REJECT = 3;
    static final int RENEW = 4;

    final RawClient client;
    final String member = Uuid.randomUuid().toString();

    private final String group;
    private final String topic;
    private final MetadataResponseData.MetadataResponseTopic metadata;
    private RawClient current;
    private int epoch;

    RawShareConsumer(RawClient client, String group, String topic) {
        this.client = client;
        current = client;
        this.group = group;
        this.topic = topic;
        metadata = client.call(Requests.metadata(false, topic), 12, MetadataResponseData.class)
                .topics()
                .find(topic);
    }

    /** Joins the group, waits for partitions, and returns the member's epoch. */
    int join() {
        AtomicInteger memberEpoch = new AtomicInteger();
        Await.until("an assignment", () -> {
            var response = client.call(
                    ShareRequests.heartbeat(group, member, memberEpoch.get(), topic),
                    1,
                    ShareGroupHeartbeatResponseData.class);
            memberEpoch.set(response.memberEpoch());
            return response.assignment() != null
                    && !response.assignment().topicPartitions().isEmpty();
        });
        return memberEpoch.get();
    }

    /** Returns the session's next fetch, which may not exceed its number of records. */
    ShareFetchRequestData fetch(int maxRecords) {
        var wanted = new ShareFetchRequestData.FetchTopic().setTopicId(metadata.topicId());
        metadata.partitions()
                .forEach(partition -> wanted.partitions()
                        .add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(partition.partitionIndex())));
        ShareFetchRequestData request = new ShareFetchRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setShareSessionEpoch(epoch)
                .setMaxWaitMs(100)
                .setMinBytes(1)
                .setMaxRecords(maxRecords)
                .setBatchSize(maxRecords)
                .setShareAcquireMode((byte) 1);
        request.topics().add(wanted);
        return request;
    }

    ShareAcknowledgeRequestData acknowledgment(AcknowledgementBatch... batches) {
        var acknowledged = new ShareAcknowledgeRequestData.AcknowledgeTopic().setTopicId(metadata.topicId());
        acknowledged
                .partitions()
                .add(new ShareAcknowledgeRequestData.AcknowledgePartition()
                        .setAcknowledgementBatches(List.of(batches)));
        ShareAcknowledgeRequestData request = new ShareAcknowledgeRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setShareSessionEpoch(epoch);
        if (batches.length > 0) {
            request.topics().add(acknowledged);
        }
        return request;
    }

    static AcknowledgementBatch range(long first, long last, int... types) {
        return new AcknowledgementBatch()
                .setFirstOffset(first)
                .setLastOffset(last)
                .setAcknowledgeTypes(
                        IntStream.of(types).mapToObj(type -> (byte) type).toList());
    }

    /** Returns the errors and the locked ranges, such as "0-9#2" for a second delivery. Other partitions than 0 have a prefix. */
    String send(ShareFetchRequestData request) {
        ShareFetchResponseData response = current.call(request, 2, ShareFetchResponseData.class);
        if (response.errorCode() != 0) {
            return "request " + Errors.forCode(response.errorCode());
        }
        epoch = request.shareSessionEpoch() + 1;
        List<String> parts = new ArrayList<>();
        for (var partition : response.responses().stream()
                .flatMap(it -> it.partitions().stream())
                .toList()) {
            IntStream.of(partition.errorCode(), partition.acknowledgeErrorCode())
                    .filter(code -> code != 0)
                    .forEach(code -> parts.add(Errors.forCode((short) code).name()));
            Set<Long> sent = new HashSet<>();
            ShareFetchResponse.recordsOrFail(partition).records().forEach(record -> sent.add(record.offset()));
            for (var locked : merged(partition.acquiredRecords())) {
                assertThat(LongStream.rangeClosed(locked.firstOffset(), locked.lastOffset())
                                .allMatch(sent::contains))
                        .as("the response has %s", locked)
                        .isTrue();
                parts.add((partition.partitionIndex() == 0 ? "" : partition.partitionIndex() + ":")
                        + locked.firstOffset() + "-" + locked.lastOffset() + "#" + locked.deliveryCount());
            }
        }
        return String.join(" ", parts);
    }

    String send(ShareAcknowledgeRequestData request) {
        ShareAcknowledgeResponseData response = current.call(request, 2, ShareAcknowledgeResponseData.class);
        if (response.errorCode() != 0) {
            return "request " + Errors.forCode(response.errorCode());
        }
        epoch = request.shareSessionEpoch() + 1;
        return response.responses().stream()
                .map(it -> Errors.forCode(it.partitions().get(0).errorCode()))
                .findFirst()
                .orElse(Errors.NONE)
                .name();
    }

    private static List<ShareFetchResponseData.AcquiredRecords> merged(
            List<ShareFetchResponseData.AcquiredRecords> ranges) {
        Deque<ShareFetchResponseData.AcquiredRecords> merged = new ArrayDeque<>();
        for (var range : ranges) {
            var last = merged.peekLast();
            if (last != null
                    && last.lastOffset() + 1 == range.firstOffset()
                    && last.deliveryCount() == range.deliveryCount()) {
                last.setLastOffset(range.lastOffset());
            } else {
                merged.add(range);
            }
        }
        return List.copyOf(merged);
    }

    /** Fetches until records come. */
    String take(int maxRecords) {
        return take(() -> fetch(maxRecords));
    }

    String take(Supplier<ShareFetchRequestData> request) {
        AtomicReference<String> last = new AtomicReference<>("");
        Await.until(
                "records",
                () -> {
                    last.set(send(request.get()));
                    return last.get().contains("#");
                },
                last::get);
        return last.get();
    }

    String acknowledge(long first, long last, int... types) {
        return send(acknowledgment(range(first, last, types)).setIsRenewAck(types.length > 0 && types[0] == RENEW));
    }

    /** Acknowledges the one range that a fetch has returned. */
    void acknowledge(String locked, int type) {
        String[] offsets = locked.split("[-#]", 3);
        assertThat(acknowledge(Long.parseLong(offsets[0]), Long.parseLong(offsets[1]), type))
                .isEqualTo("NONE");
    }

    /** Sends some requests of the session on another connection. */
    String on(RawClient connection, Supplier<String> requests) {
        current = connection;
        try {
            return requests.get();
        } finally {
            current = client;
        }
    }

    String closeSession() {
        return send(acknowledgment().setShareSessionEpoch(-1));
    }

    /** Breaks the connection. The next fetch opens another one, with a new session. */
    void crash() {
        client.close();
        epoch = 0;
    }

    @Override
    public void close() {
        crash();
    }
}
