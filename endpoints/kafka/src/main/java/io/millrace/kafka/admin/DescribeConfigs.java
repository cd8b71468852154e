package io.millrace.kafka.admin;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.GroupConfigs;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.TopicConfig;
import io.millrace.common.metadata.TopicConfig.ValueType;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.kafka.api.Backend;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.DescribeGroupConfigsResponse;
import io.millrace.proto.api.v1.KafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.Topic;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;

/** Serves DescribeConfigs for topics, groups and brokers. */
final class DescribeConfigs {
    static final Map<ErrorCode, Errors> GROUP_ERRORS =
            Map.of(ErrorCode.ACCESS_DENIED, Errors.GROUP_AUTHORIZATION_FAILED);

    private final Map<String, String> topicDefaults;

    DescribeConfigs(Map<String, String> topicDefaults) {
        this.topicDefaults = topicDefaults;
    }

    CompletableFuture<DescribeConfigsResponseData> handle(RequestContext context, DescribeConfigsRequestData data) {
        AdminRequest request = new AdminRequest(context);
        // A repeated resource is described once, so that a small request cannot cause a large response.
        return request.each(
                        AdminRequest.Distinct.of(
                                        data.resources(),
                                        resource -> List.of(resource.resourceType(), resource.resourceName()))
                                .items()
                                .values(),
                        resource -> configs(context, request, data, resource)
                                .thenApply(configs ->
                                        result(resource, ApiError.NONE).setConfigs(selected(resource, configs))),
                        (resource, failure) -> result(
                                resource,
                                AdminRequest.error(
                                        failure,
                                        resource.resourceType() == ConfigResource.Type.GROUP.id()
                                                ? GROUP_ERRORS
                                                : Map.of())))
                .thenApply(results -> new DescribeConfigsResponseData().setResults(results));
    }

    private CompletableFuture<List<DescribeConfigsResourceResult>> configs(
            RequestContext context,
            AdminRequest request,
            DescribeConfigsRequestData data,
            DescribeConfigsResource resource) {
        ConfigResource.Type type = ConfigResource.Type.forId(resource.resourceType());
        return switch (type) {
            case TOPIC -> {
                org.apache.kafka.common.internals.Topic.validate(resource.resourceName());
                yield request.describe(resource.resourceName())
                        .thenApply(topic -> TopicConfigs.all().stream()
                                .map(config -> ofTopic(topic, config, data))
                                .toList());
            }
            case GROUP ->
                ofGroup(request, resource.resourceName())
                        .thenApply(set -> GroupConfigs.all().stream()
                                .map(config -> ofGroup(set, config, data))
                                .toList());
            case BROKER -> CompletableFuture.completedFuture(ofBroker(context.backend(), resource.resourceName()));
            default ->
                throw new InvalidRequestException(
                        "Millrace has configs for topics, groups and brokers, not for " + type + " resources.");
        };
    }

    static ConfigSource source(Topic topic, TopicConfig config) {
        if (topic.containsConfigs(config.name())) {
            return ConfigSource.TOPIC_CONFIG;
        }
        return topic.containsDefaults(config.name()) ? ConfigSource.STATIC_BROKER_CONFIG : ConfigSource.DEFAULT_CONFIG;
    }

    /** Returns the effective value. */
    static String value(Topic topic, TopicConfig config) {
        return topic.getConfigsOrDefault(
                config.name(), topic.getDefaultsOrDefault(config.name(), config.defaultValue()));
    }

    private static DescribeConfigsResourceResult ofTopic(
            Topic topic, TopicConfig config, DescribeConfigsRequestData data) {
        String value = value(topic, config);
        DescribeConfigsResourceResult result = entry(config.name(), config.type(), value, source(topic, config))
                .setDocumentation(data.includeDocumentation() ? config.description() : null);
        if (data.includeSynonyms()) {
            if (topic.containsConfigs(config.name())) {
                result.synonyms().add(synonym(config, value, ConfigSource.TOPIC_CONFIG));
            }
            if (topic.containsDefaults(config.name())) {
                result.synonyms()
                        .add(synonym(
                                config, topic.getDefaultsOrThrow(config.name()), ConfigSource.STATIC_BROKER_CONFIG));
            }
            result.synonyms().add(synonym(config, config.defaultValue(), ConfigSource.DEFAULT_CONFIG));
        }
        return result;
    }

    /** Rejects the empty name, with which Kafka's tools ask for the defaults of all resources. */
    static String groupName(String name) {
        if (name.isEmpty()) {
            throw new InvalidRequestException("Group configs need the name of a group.");
        }
        return name;
    }

    private static CompletableFuture<DescribeGroupConfigsResponse> ofGroup(AdminRequest request, String name) {
        return request.call(
                KafkaGroupServiceGrpc.getDescribeGroupConfigsMethod(),
                KafkaGroupRequest.newBuilder().setGroupName(groupName(name)).build());
    }

    private static DescribeConfigsResourceResult ofGroup(
            DescribeGroupConfigsResponse group, TopicConfig config, DescribeConfigsRequestData data) {
        boolean isSet = group.containsConfigs(config.name());
        String standard = group.getDefaultsOrDefault(config.name(), config.defaultValue());
        String value = group.getConfigsOrDefault(config.name(), standard);
        DescribeConfigsResourceResult result = entry(
                        config.name(),
                        config.type(),
                        value,
                        isSet ? ConfigSource.GROUP_CONFIG : ConfigSource.DEFAULT_CONFIG)
                .setDocumentation(data.includeDocumentation() ? config.description() : null);
        if (data.includeSynonyms()) {
            if (isSet) {
                result.synonyms().add(synonym(config, value, ConfigSource.GROUP_CONFIG));
            }
            result.synonyms().add(synonym(config, standard, ConfigSource.DEFAULT_CONFIG));
        }
        return result;
    }

    private static DescribeConfigsSynonym synonym(TopicConfig config, String value, ConfigSource source) {
        return new DescribeConfigsSynonym()
                .setName(config.name())
                .setValue(value)
                .setSource(source.id());
    }

    /** The empty name asks for the configs that were changed for all brokers, and there are none. */
    private List<DescribeConfigsResourceResult> ofBroker(Backend backend, String name) {
        if (name.isEmpty()) {
            return List.of();
        }
        NodeInfo node = backend.image().get().nodes().values().stream()
                .filter(it -> it.broker().listens()
                        && Integer.toString(it.broker().id()).equals(name))
                .findFirst()
                .orElseThrow(() -> new InvalidRequestException("No broker has the ID " + name + "."));
        return BrokerConfigs.of(node, backend, topicDefaults).stream()
                .map(config -> entry(config.name(), config.type(), config.value(), ConfigSource.STATIC_BROKER_CONFIG)
                        .setReadOnly(true))
                .toList();
    }

    private static DescribeConfigsResourceResult entry(String name, ValueType type, String value, ConfigSource source) {
        return new DescribeConfigsResourceResult()
                .setName(name)
                .setValue(value)
                .setConfigSource(source.id())
                .setConfigType(ConfigType.valueOf(type.name()).id())
                .setDocumentation(null);
    }

    private static List<DescribeConfigsResourceResult> selected(
            DescribeConfigsResource resource, List<DescribeConfigsResourceResult> configs) {
        if (resource.configurationKeys() == null || resource.configurationKeys().isEmpty()) {
            return configs;
        }
        Set<String> names = Set.copyOf(resource.configurationKeys());
        return configs.stream().filter(config -> names.contains(config.name())).toList();
    }

    private static DescribeConfigsResult result(DescribeConfigsResource resource, ApiError error) {
        return new DescribeConfigsResult()
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }
}
