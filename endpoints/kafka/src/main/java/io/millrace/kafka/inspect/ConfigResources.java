package io.millrace.kafka.inspect;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.kafka.api.ControllerCalls;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.KafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.ListKafkaGroupsRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;

/** Serves ListConfigResources. Topics, groups and brokers have configs; loggers and client metrics have none. */
final class ConfigResources {

    private ConfigResources() {}

    static CompletableFuture<ListConfigResourcesResponseData> list(
            RequestContext context, ListConfigResourcesRequestData request) {
        Visibility.requireCluster(context);
        for (byte type : request.resourceTypes()) {
            if (ConfigResource.Type.forId(type) == ConfigResource.Type.UNKNOWN) {
                throw new UnsupportedVersionException("The resource type " + type + " is unknown.");
            }
        }
        // Version 0 lists only client metrics.
        Predicate<ConfigResource.Type> wanted = type -> context.version() > 0
                && (request.resourceTypes().isEmpty() || request.resourceTypes().contains(type.id()));
        return context.backend()
                .node()
                .refreshImage()
                .thenCombineAsync(
                        wanted.test(ConfigResource.Type.GROUP)
                                ? configuredGroups(context)
                                : CompletableFuture.completedFuture(List.<String>of()),
                        (confirmed, groups) -> {
                            MetadataImage image = context.backend().image().get();
                            ListConfigResourcesResponseData response = new ListConfigResourcesResponseData();
                            if (wanted.test(ConfigResource.Type.BROKER)) {
                                image.nodes().values().stream()
                                        .filter(node -> node.broker().listens())
                                        .forEach(node -> add(
                                                response,
                                                ConfigResource.Type.BROKER,
                                                Integer.toString(node.broker().id())));
                            }
                            if (wanted.test(ConfigResource.Type.TOPIC)) {
                                image.visibleStreams().values().stream()
                                        .filter(stream -> Visibility.isListed(context, stream))
                                        .forEach(stream -> add(response, ConfigResource.Type.TOPIC, stream.name()));
                            }
                            groups.forEach(name -> add(response, ConfigResource.Type.GROUP, name));
                            return response;
                        },
                        context.client().executor());
    }

    private static CompletableFuture<List<String>> configuredGroups(RequestContext context) {
        return ControllerCalls.retrying(
                        context.asServer(),
                        KafkaGroupServiceGrpc.getListKafkaGroupsMethod(),
                        ListKafkaGroupsRequest.getDefaultInstance())
                .thenApply(all -> all.getConfiguredNamesList().stream()
                        .filter(name -> context.allows(
                                KafkaGroupServiceGrpc.getDescribeGroupConfigsMethod(),
                                KafkaGroupRequest.newBuilder()
                                        .setGroupName(name)
                                        .build()))
                        .toList());
    }

    private static void add(ListConfigResourcesResponseData response, ConfigResource.Type type, String name) {
        response.configResources()
                .add(new ListConfigResourcesResponseData.ConfigResource()
                        .setResourceType(type.id())
                        .setResourceName(name));
    }
}
