package io.millrace.kafka.admin;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.InternalTopics;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TopicConfig;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicIds;
import io.millrace.kafka.admin.AdminRequest.Distinct;
import io.millrace.kafka.api.Backend;
import io.millrace.kafka.api.KafkaErrors;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.CreateTopicRequest;
import io.millrace.proto.api.v1.Topic;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Serves CreateTopics. It responds when the topics' partitions are open. */
final class CreateTopics {

    private static final int DEFAULT = -1;
    private static final Map<ErrorCode, Errors> ERRORS = Map.of(
            ErrorCode.RESOURCE_IN_USE, Errors.TOPIC_ALREADY_EXISTS,
            ErrorCode.VALIDATION, Errors.INVALID_CONFIG,
            ErrorCode.INVALID_ARGUMENT, Errors.INVALID_PARTITIONS);

    private CreateTopics() {}

    static CompletableFuture<CreateTopicsResponseData> handle(RequestContext context, CreateTopicsRequestData data) {
        AdminRequest request = new AdminRequest(context, data.timeoutMs());
        Distinct<String, CreatableTopic> topics = Distinct.of(data.topics(), CreatableTopic::name);
        return request.each(
                        topics.items().values(),
                        topic -> {
                            org.apache.kafka.common.internals.Topic.validate(topic.name());
                            if (InternalTopics.contains(topic.name())) {
                                throw new InvalidTopicException(InternalTopics.reserved(topic.name()));
                            }
                            try {
                                return create(
                                        context,
                                        request,
                                        translate(context.backend(), topics.once(topic), data.validateOnly()));
                            } catch (ApiException invalid) {
                                return reject(request, topic.name(), data.validateOnly(), invalid);
                            }
                        },
                        CreateTopics::failed)
                .thenApply(results -> {
                    CreateTopicsResponseData response = new CreateTopicsResponseData();
                    response.topics().addAll(results);
                    return response;
                });
    }

    private static CreateTopicRequest translate(Backend backend, CreatableTopic topic, boolean validateOnly) {
        if (topic.replicationFactor() < 1 && topic.replicationFactor() != DEFAULT) {
            throw new InvalidReplicationFactorException(
                    "The replication factor must be positive, or -1 for the default, not " + topic.replicationFactor()
                            + ".");
        }
        CreateTopicRequest.Builder request = CreateTopicRequest.newBuilder()
                .setName(topic.name())
                .setPartitionCount(partitionCount(backend, topic))
                .setValidateOnly(validateOnly);
        topic.configs()
                .forEach(config ->
                        request.putConfigs(config.name(), AlterConfigs.required(config.name(), config.value())));
        return request.build();
    }

    /** Millrace places replicas itself, so an assignment says only how many partitions there are. */
    private static int partitionCount(Backend backend, CreatableTopic topic) {
        int assigned = topic.assignments().size();
        if (assigned == 0) {
            return topic.numPartitions() == DEFAULT ? BrokerConfigs.defaultPartitions(backend) : topic.numPartitions();
        }
        if (topic.numPartitions() != DEFAULT || topic.replicationFactor() != DEFAULT) {
            throw new InvalidRequestException(
                    "With a replica assignment, the number of partitions and the replication factor must be -1.");
        }
        for (int partition = 0; partition < assigned; partition++) {
            CreatableReplicaAssignment assignment = topic.assignments().find(partition);
            if (assignment == null) {
                throw new InvalidReplicaAssignmentException("The replica assignment lacks partition " + partition
                        + "; number the partitions from 0 without gaps.");
            }
            Reassignments.checkReplicas(assignment.brokerIds());
        }
        return assigned;
    }

    /** Tells the controllers about the rejection, so that the topic is not created automatically in its place. */
    private static CompletableFuture<CreatableTopicResult> reject(
            AdminRequest request, String name, boolean validateOnly, ApiException invalid) {
        CreateTopicRequest rejected = CreateTopicRequest.newBuilder()
                .setName(name)
                .setValidateOnly(validateOnly)
                .setRejection(KafkaErrors.message(invalid))
                .build();
        return request.call(TopicServiceGrpc.getCreateTopicMethod(), rejected).handle((never, failure) -> {
            throw failure == null || AdminRequest.hasCode(failure, ErrorCode.VALIDATION)
                    ? invalid
                    : new CompletionException(GrpcErrors.unwrap(failure));
        });
    }

    private static CompletableFuture<CreatableTopicResult> create(
            RequestContext context, AdminRequest request, CreateTopicRequest create) {
        return request.settled(create.getName(), StreamStatus.DELETING)
                .thenCompose(settled -> request.call(TopicServiceGrpc.getCreateTopicMethod(), create))
                .thenCompose(topic -> request.finished(
                                "The creation of topic " + topic.getName(),
                                image -> create.getValidateOnly() || isOpen(image, topic))
                        .thenCompose(open -> create.getValidateOnly()
                                ? CompletableFuture.<Void>completedFuture(null)
                                : request.led(topic.getName()))
                        .thenApply(led -> created(context, create, topic)));
    }

    /** A topic that has been deleted again is no reason to wait. */
    private static boolean isOpen(MetadataImage image, Topic topic) {
        return image.stream(topic.getStreamUid())
                .map(stream -> stream.status() != StreamStatus.CREATING)
                .orElse(image.cluster().nextUid() > topic.getStreamUid());
    }

    private static CreatableTopicResult created(RequestContext context, CreateTopicRequest create, Topic topic) {
        CreatableTopicResult result = new CreatableTopicResult()
                .setName(topic.getName())
                .setErrorMessage(null)
                .setNumPartitions(create.getPartitionCount())
                .setReplicationFactor((short) BrokerConfigs.replicationFactor(
                        context.backend().image().get()));
        if (!create.getValidateOnly()) {
            UUID id = TopicIds.fromBytes(topic.getId());
            result.setTopicId(new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits()));
        }
        for (TopicConfig config : TopicConfigs.all()) {
            result.configs()
                    .add(new CreatableTopicConfigs()
                            .setName(config.name())
                            .setValue(DescribeConfigs.value(topic, config))
                            .setConfigSource(
                                    DescribeConfigs.source(topic, config).id()));
        }
        return result;
    }

    private static CreatableTopicResult failed(CreatableTopic topic, Throwable failure) {
        ApiError error = AdminRequest.error(failure, ERRORS);
        // Some applications recognize an existing topic by Kafka's wording.
        String message = error.is(Errors.TOPIC_ALREADY_EXISTS)
                ? "Topic '" + topic.name() + "' already exists."
                : error.message();
        return new CreatableTopicResult()
                .setName(topic.name())
                .setErrorCode(error.error().code())
                .setErrorMessage(message);
    }
}
