package io.millrace.kafka.admin;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.TopicConfig;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.kafka.admin.AdminRequest.Distinct;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.ConfigureKafkaGroupRequest;
import io.millrace.proto.api.v1.ConfigureTopicRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.Topic;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/** Serves AlterConfigs, which replaces all configs of a topic or a group, and IncrementalAlterConfigs, which changes some. */
final class AlterConfigs {
    private static final Map<ErrorCode, Errors> ERRORS = Map.of(ErrorCode.VALIDATION, Errors.INVALID_CONFIG);

    private AlterConfigs() {}

    private record Operation(
            String name, byte type, @Nullable String value) {}

    private record Change(byte resourceType, String name, List<Operation> operations) {
        boolean isOfGroup() {
            return resourceType == ConfigResource.Type.GROUP.id();
        }
    }

    private record Result(Change change, ApiError error) {}

    static CompletableFuture<AlterConfigsResponseData> replace(RequestContext context, AlterConfigsRequestData data) {
        List<Change> changes = data.resources().stream()
                .map(resource -> new Change(
                        resource.resourceType(),
                        resource.resourceName(),
                        resource.configs().stream()
                                .map(config -> new Operation(config.name(), OpType.SET.id(), config.value()))
                                .toList()))
                .toList();
        ConfigureTopicRequest template = ConfigureTopicRequest.newBuilder()
                .setReplace(true)
                .setValidateOnly(data.validateOnly())
                .build();
        return apply(context, changes, template)
                .thenApply(results -> new AlterConfigsResponseData()
                        .setResponses(results.stream()
                                .map(result -> new AlterConfigsResponseData.AlterConfigsResourceResponse()
                                        .setResourceType(result.change().resourceType())
                                        .setResourceName(result.change().name())
                                        .setErrorCode(result.error().error().code())
                                        .setErrorMessage(result.error().message()))
                                .toList()));
    }

    static CompletableFuture<IncrementalAlterConfigsResponseData> change(
            RequestContext context, IncrementalAlterConfigsRequestData data) {
        List<Change> changes = data.resources().stream()
                .map(resource -> new Change(
                        resource.resourceType(),
                        resource.resourceName(),
                        resource.configs().stream()
                                .map(config -> new Operation(config.name(), config.configOperation(), config.value()))
                                .toList()))
                .toList();
        ConfigureTopicRequest template = ConfigureTopicRequest.newBuilder()
                .setValidateOnly(data.validateOnly())
                .build();
        return apply(context, changes, template)
                .thenApply(results -> new IncrementalAlterConfigsResponseData()
                        .setResponses(results.stream()
                                .map(result -> new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
                                        .setResourceType(result.change().resourceType())
                                        .setResourceName(result.change().name())
                                        .setErrorCode(result.error().error().code())
                                        .setErrorMessage(result.error().message()))
                                .toList()));
    }

    private static CompletableFuture<List<Result>> apply(
            RequestContext context, List<Change> all, ConfigureTopicRequest template) {
        AdminRequest request = new AdminRequest(context);
        Distinct<ConfigResource, Change> changes = Distinct.of(
                all, change -> new ConfigResource(ConfigResource.Type.forId(change.resourceType()), change.name()));
        return request.each(
                changes.items().values(),
                change -> (changes.once(change).isOfGroup()
                                ? ofGroup(request, change, template)
                                : ofTopic(request, change, template))
                        .thenApply(error -> new Result(change, error)),
                (change, failure) -> new Result(
                        change,
                        AdminRequest.error(failure, change.isOfGroup() ? DescribeConfigs.GROUP_ERRORS : ERRORS)));
    }

    private static CompletableFuture<ApiError> ofTopic(
            AdminRequest request, Change change, ConfigureTopicRequest template) {
        return request.describe(topicName(change))
                .thenCompose(topic ->
                        request.call(TopicServiceGrpc.getConfigureTopicMethod(), translate(topic, change, template)))
                .thenApply(topic -> ApiError.NONE);
    }

    private static CompletableFuture<ApiError> ofGroup(
            AdminRequest request, Change change, ConfigureTopicRequest template) {
        ConfigureKafkaGroupRequest.Builder configure = ConfigureKafkaGroupRequest.newBuilder()
                .setGroupName(DescribeConfigs.groupName(change.name()))
                .setReplace(template.getReplace())
                .setValidateOnly(template.getValidateOnly());
        Distinct<String, Operation> operations = Distinct.of(change.operations(), Operation::name);
        for (Operation operation : change.operations()) {
            String name = operations.once(operation).name();
            if (operation.type() == OpType.SET.id() && operation.value() != null) {
                configure.putSet(name, operation.value());
            } else if (operation.type() == OpType.DELETE.id()) {
                configure.addReset(name);
            } else {
                throw new InvalidConfigurationException(
                        "The group config " + name + " can only be set to a value or deleted.");
            }
        }
        return request.call(KafkaGroupServiceGrpc.getConfigureKafkaGroupMethod(), configure.build())
                .thenApply(response -> response.hasError()
                        ? new ApiError(
                                Errors.valueOf(response.getError().getCode()),
                                response.getError().getMessage())
                        : ApiError.NONE);
    }

    private static String topicName(Change change) {
        ConfigResource.Type type = ConfigResource.Type.forId(change.resourceType());
        if (type != ConfigResource.Type.TOPIC) {
            throw new InvalidRequestException(
                    "Kafka clients can change the configs of topics and groups, but not of " + type
                            + " resources. To change the defaults of new topics, use the server setting kafka.topic-defaults.");
        }
        return change.name();
    }

    private static ConfigureTopicRequest translate(Topic topic, Change change, ConfigureTopicRequest template) {
        ConfigureTopicRequest.Builder request = template.toBuilder().setName(topic.getName());
        Distinct<String, Operation> operations = Distinct.of(change.operations(), Operation::name);
        for (Operation operation : change.operations()) {
            String name = operations.once(operation).name();
            OpType type = OpType.forId(operation.type());
            if (type == null) {
                throw new InvalidRequestException(
                        "The operation " + operation.type() + " on the config " + name + " is unknown.");
            }
            switch (type) {
                case SET -> request.putSet(name, required(name, operation.value()));
                case DELETE -> request.addReset(name);
                case APPEND, SUBTRACT -> request.putSet(name, editedList(topic, type, operation));
            }
        }
        return request.build();
    }

    private static String editedList(Topic topic, OpType type, Operation operation) {
        TopicConfig config = TopicConfigs.named(operation.name());
        if (config.type() != TopicConfig.ValueType.LIST) {
            throw new InvalidConfigurationException(
                    "The operation " + type + " needs a list, which " + config.name() + " is not.");
        }
        List<String> elements = new ArrayList<>(TopicConfig.elements(DescribeConfigs.value(topic, config)));
        List<String> given = TopicConfig.elements(required(config.name(), operation.value()));
        if (type == OpType.APPEND) {
            elements.addAll(given);
        } else {
            elements.removeAll(given);
        }
        return String.join(",", elements);
    }

    /** Returns the value of a config, which must not be null. */
    static String required(String name, @Nullable String value) {
        if (value == null) {
            throw new InvalidConfigurationException("The topic config " + name + " needs a value.");
        }
        return value;
    }
}
