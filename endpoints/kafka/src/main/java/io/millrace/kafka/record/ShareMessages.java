package io.millrace.kafka.record;

import io.millrace.proto.api.v1.ShareAcknowledgment;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.jspecify.annotations.Nullable;

/** Checks and translates the requests of share consumers. Methods throw Kafka's exception for an invalid request. Pure. */
final class ShareMessages {
    static final byte WHOLE_BATCHES = 0;

    private static final byte RECORD_LIMIT = 1;
    private static final int MAX_ID_LENGTH = 255;

    /** More than a consumer can hold in a partition. Each range takes far more memory than the byte that it has in a request. */
    private static final int MAX_RANGES = 20_000;

    private ShareMessages() {}

    static void check(ShareFetchRequestData request) {
        if (!isId(request.groupId()) || !isId(request.memberId())) {
            throw new InvalidRequestException(
                    "The group ID and the member ID must have 1 to " + MAX_ID_LENGTH + " characters.");
        }
        if (request.shareAcquireMode() != WHOLE_BATCHES && request.shareAcquireMode() != RECORD_LIMIT) {
            throw new InvalidRequestException("The acquire mode " + request.shareAcquireMode() + " is unknown.");
        }
        if (request.isRenewAck()
                && (request.maxBytes() != 0
                        || request.minBytes() != 0
                        || request.maxRecords() != 0
                        || request.maxWaitMs() != 0)) {
            throw new InvalidRequestException("A fetch that renews locks must set its limits and its wait to 0.");
        }
        if (request.shareSessionEpoch() == ShareSession.OPENING
                && request.topics().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .anyMatch(
                                partition -> !partition.acknowledgementBatches().isEmpty())) {
            throw new InvalidRequestException("The request that opens a session cannot acknowledge records.");
        }
    }

    private static boolean isId(@Nullable String text) {
        return text != null && !text.isEmpty() && text.length() <= MAX_ID_LENGTH;
    }

    /** Returns the acknowledgments of a partition as ranges of one type. */
    static List<ShareAcknowledgment> acknowledgments(List<AcknowledgementBatch> batches, boolean renews) {
        List<ShareAcknowledgment> ranges = new ArrayList<>();
        for (AcknowledgementBatch batch : batches) {
            List<Byte> types = batch.acknowledgeTypes();
            if (types.isEmpty() || (types.size() > 1 && types.size() - 1 != batch.lastOffset() - batch.firstOffset())) {
                throw new InvalidRequestException("The offsets " + batch.firstOffset() + " to " + batch.lastOffset()
                        + " need one type, or one for each offset.");
            }
            int from = 0;
            for (int to = 1; to <= types.size(); to++) {
                if (to == types.size() || !types.get(to).equals(types.get(from))) {
                    ranges.add(ShareAcknowledgment.newBuilder()
                            .setFirstOffset(batch.firstOffset() + from)
                            .setLastOffset(to == types.size() ? batch.lastOffset() : batch.firstOffset() + to - 1)
                            .setType(type(types.get(from), renews))
                            .build());
                    from = to;
                }
                if (ranges.size() > MAX_RANGES) {
                    throw new InvalidRequestException(
                            "A request can acknowledge at most " + MAX_RANGES + " ranges of a partition.");
                }
            }
        }
        return ranges;
    }

    private static ShareAcknowledgment.Type type(byte number, boolean renews) {
        ShareAcknowledgment.Type type = ShareAcknowledgment.Type.forNumber(number);
        if (type == null || (type == ShareAcknowledgment.Type.RENEW && !renews)) {
            throw new InvalidRequestException(
                    "The type of acknowledgment " + number + " is not valid in this request.");
        }
        return type;
    }

    /** Returns the fetch that only acknowledges. */
    static ShareFetchRequestData asFetch(ShareAcknowledgeRequestData request) {
        ShareFetchRequestData fetch = new ShareFetchRequestData()
                .setGroupId(request.groupId())
                .setMemberId(request.memberId())
                .setShareSessionEpoch(request.shareSessionEpoch())
                .setIsRenewAck(request.isRenewAck())
                .setMaxBytes(0);
        for (var topic : request.topics()) {
            var copy = new ShareFetchRequestData.FetchTopic().setTopicId(topic.topicId());
            fetch.topics().add(copy);
            for (var partition : topic.partitions()) {
                copy.partitions()
                        .add(new ShareFetchRequestData.FetchPartition()
                                .setPartitionIndex(partition.partitionIndex())
                                .setAcknowledgementBatches(partition.acknowledgementBatches().stream()
                                        .map(batch -> new AcknowledgementBatch()
                                                .setFirstOffset(batch.firstOffset())
                                                .setLastOffset(batch.lastOffset())
                                                .setAcknowledgeTypes(batch.acknowledgeTypes()))
                                        .toList()));
            }
        }
        return fetch;
    }

    /** Returns what the response to such a fetch says about its acknowledgments. */
    static ShareAcknowledgeResponseData acknowledged(ShareFetchResponseData fetched) {
        ShareAcknowledgeResponseData response = new ShareAcknowledgeResponseData()
                .setErrorCode(fetched.errorCode())
                .setErrorMessage(fetched.errorMessage())
                .setThrottleTimeMs(fetched.throttleTimeMs())
                .setAcquisitionLockTimeoutMs(fetched.acquisitionLockTimeoutMs());
        for (var topic : fetched.responses()) {
            var copy = new ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse().setTopicId(topic.topicId());
            response.responses().add(copy);
            for (var partition : topic.partitions()) {
                var result = new ShareAcknowledgeResponseData.PartitionData()
                        .setPartitionIndex(partition.partitionIndex())
                        .setErrorCode(partition.acknowledgeErrorCode())
                        .setErrorMessage(partition.acknowledgeErrorMessage());
                result.currentLeader()
                        .setLeaderId(partition.currentLeader().leaderId())
                        .setLeaderEpoch(partition.currentLeader().leaderEpoch());
                copy.partitions().add(result);
            }
        }
        fetched.nodeEndpoints()
                .forEach(node -> response.nodeEndpoints()
                        .add(new ShareAcknowledgeResponseData.NodeEndpoint()
                                .setNodeId(node.nodeId())
                                .setHost(node.host())
                                .setPort(node.port())
                                .setRack(node.rack())));
        return response;
    }
}
