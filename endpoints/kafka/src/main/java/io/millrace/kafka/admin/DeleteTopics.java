package io.millrace.kafka.admin;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TopicIds;
import io.millrace.kafka.admin.AdminRequest.Distinct;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.DeleteStreamRequest;
import io.millrace.proto.api.v1.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Serves DeleteTopics. It responds when the names are free again. */
final class DeleteTopics {
    private static final Map<ErrorCode, Errors> ERRORS = Map.of(ErrorCode.RESOURCE_IN_USE, Errors.POLICY_VIOLATION);

    private DeleteTopics() {}

    static CompletableFuture<DeleteTopicsResponseData> handle(RequestContext context, DeleteTopicsRequestData data) {
        AdminRequest request = new AdminRequest(context, data.timeoutMs());
        List<DeleteTopicState> all = new ArrayList<>(data.topics());
        data.topicNames().forEach(name -> all.add(new DeleteTopicState().setName(name)));
        Distinct<Object, DeleteTopicState> topics =
                Distinct.of(all, topic -> topic.name() == null ? topic.topicId() : topic.name());
        return request.each(
                        topics.items().values(),
                        topic -> resolve(context, request, topics.once(topic))
                                .thenCompose(found -> delete(request, found)),
                        DeleteTopics::failed)
                .thenApply(results -> {
                    DeleteTopicsResponseData response = new DeleteTopicsResponseData();
                    // The collection of results drops those with equal names unless it is told to keep them.
                    results.forEach(response.responses()::mustAdd);
                    return response;
                });
    }

    private static CompletableFuture<Topic> resolve(
            RequestContext context, AdminRequest request, DeleteTopicState topic) {
        if ((topic.name() == null) == topic.topicId().equals(Uuid.ZERO_UUID)) {
            throw new InvalidRequestException("Give either the name or the ID of each topic.");
        }
        if (topic.name() != null) {
            return request.describe(topic.name());
        }
        UUID id = new UUID(
                topic.topicId().getMostSignificantBits(), topic.topicId().getLeastSignificantBits());
        StreamInfo stream = TopicIds.find(context.backend().image().get(), id).orElseThrow(() -> unknown(topic));
        return request.describe(stream.name()).thenApply(current -> {
            if (current.getStreamUid() != stream.uid()) {
                throw unknown(topic);
            }
            return current;
        });
    }

    private static UnknownTopicIdException unknown(DeleteTopicState topic) {
        return new UnknownTopicIdException("No topic has the ID " + topic.topicId() + ".");
    }

    private static CompletableFuture<DeletableTopicResult> delete(AdminRequest request, Topic topic) {
        UUID id = TopicIds.fromBytes(topic.getId());
        return request.settled(topic.getName(), StreamStatus.CREATING, StreamStatus.UPDATING)
                .thenCompose(settled -> request.call(
                        AdminServiceGrpc.getDeleteStreamMethod(),
                        DeleteStreamRequest.newBuilder()
                                .setStreamName(topic.getName())
                                .setStreamUid(topic.getStreamUid())
                                .build()))
                .thenCompose(begun -> request.finished(
                        "The deletion of topic " + topic.getName(),
                        image -> image.visibleStream(topic.getStreamUid()).isEmpty()))
                .thenApply(gone -> new DeletableTopicResult()
                        .setName(topic.getName())
                        .setTopicId(new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits())));
    }

    private static DeletableTopicResult failed(DeleteTopicState topic, Throwable failure) {
        ApiError error = AdminRequest.error(failure, ERRORS);
        return new DeletableTopicResult()
                .setName(topic.name())
                .setTopicId(topic.topicId())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }
}
