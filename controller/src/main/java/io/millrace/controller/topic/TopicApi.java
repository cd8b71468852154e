package io.millrace.controller.topic;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicIds;
import io.millrace.common.queue.Queues;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.command.Response;
import io.millrace.controller.tier.TierViews;
import io.millrace.controller.topic.command.TopicCommands;
import io.millrace.proto.api.v1.ConfigureTopicRequest;
import io.millrace.proto.api.v1.DescribeTopicsRequest;
import io.millrace.proto.api.v1.DescribeTopicsResponse;
import io.millrace.proto.api.v1.GrowTopicRequest;
import io.millrace.proto.api.v1.ProducerIdRange;
import io.millrace.proto.api.v1.SetPartitioningRequest;
import io.millrace.proto.api.v1.Topic;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import io.millrace.proto.storage.v1.ConfigureTopicCommand;
import io.millrace.proto.storage.v1.GrowTopicCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.PartitioningRule;
import io.millrace.proto.storage.v1.SetPartitioningCommand;
import io.millrace.proto.storage.v1.TopicCommand;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** TopicService on a controller. The leader responds, and the others forward calls to it. Handlers do not block. */
public final class TopicApi implements BindableService {
    private final AdminBackend backend;
    private final AdminCalls calls;
    private final TopicCreator creator;
    private final NodeId self;
    private final TimeSource time;

    /** @param defaults the valid topic configs that new topics take as their defaults */
    public TopicApi(
            AdminBackend backend, AdminCalls calls, NodeId self, TimeSource time, Map<String, String> defaults) {
        creator = new TopicCreator(backend, defaults);
        this.backend = backend;
        this.calls = calls;
        this.self = self;
        this.time = time;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(TopicServiceGrpc.getServiceDescriptor())
                .read(
                        TopicServiceGrpc.getDescribeBrokersMethod(),
                        request -> views(backend.image()).brokers(self))
                .read(TopicServiceGrpc.getDescribeTopicsMethod(), this::describe)
                .later(
                        TopicServiceGrpc.getCreateTopicMethod(),
                        request -> creator.create(request).thenApply(this::changed))
                .write(TopicServiceGrpc.getGrowTopicMethod(), this::grow, this::changed)
                .write(TopicServiceGrpc.getConfigureTopicMethod(), this::configure, this::changed)
                .write(TopicServiceGrpc.getSetPartitioningMethod(), TopicApi::partitioning, this::changed)
                .write(
                        TopicServiceGrpc.getAllocateProducerIdsMethod(),
                        request -> TopicCommands.entry(TopicCommand.newBuilder().setAllocateProducerIds(true)),
                        TopicApi::range)
                .build();
    }

    private MetadataEntry grow(GrowTopicRequest request) {
        return TopicCommands.entry(TopicCommand.newBuilder()
                .setValidateOnly(request.getValidateOnly())
                .setGrow(GrowTopicCommand.newBuilder()
                        .setName(request.getName())
                        .setPartitionCount(request.getPartitionCount())
                        .setOnlyMultiples(!request.getForce()
                                && backend.image().cluster().allows(FeatureLevels.ORDERED_GROWTH))));
    }

    private MetadataEntry configure(ConfigureTopicRequest request) {
        ConfigureTopicCommand command = ConfigureTopicCommand.newBuilder()
                .setName(request.getName())
                .putAllSet(TopicConfigs.checked(backend.image().cluster(), request.getSetMap()))
                .addAllReset(request.getResetList().stream()
                        .map(name -> TopicConfigs.named(name).name())
                        .distinct()
                        .toList())
                .setReplace(request.getReplace())
                .setConfirmCleaning(request.getConfirmCleaning())
                .build();
        return TopicCommands.entry(TopicCommand.newBuilder()
                .setValidateOnly(request.getValidateOnly())
                .setConfigure(command.toBuilder().setHasTieredObjects(hasTieredObjects(command))));
    }

    private static MetadataEntry partitioning(SetPartitioningRequest request) {
        return TopicCommands.entry(TopicCommand.newBuilder()
                .setSetPartitioning(SetPartitioningCommand.newBuilder()
                        .setName(request.getName())
                        .setPartitioning(rule(request))
                        .setFirstWrite(request.getFirstWrite())));
    }

    private DescribeTopicsResponse describe(DescribeTopicsRequest request) {
        MetadataImage image = backend.image();
        Map<String, StreamInfo> streams = new TreeMap<>(request.getAll() ? image.streams() : Map.of());
        if (request.getWithoutInternal()) {
            streams.keySet().removeIf(name -> Queues.isOwnStream(image, name));
        }
        request.getNamesList().forEach(name -> image.stream(name).ifPresent(stream -> streams.put(name, stream)));
        request.getIdsList()
                .forEach(id -> TopicIds.find(image, TopicIds.fromBytes(id))
                        .ifPresent(stream -> streams.put(stream.name(), stream)));
        Set<String> withShards = request.getWithShards() ? Set.copyOf(request.getNamesList()) : Set.of();
        TopicViews views = views(image);
        DescribeTopicsResponse.Builder response =
                DescribeTopicsResponse.newBuilder().setBrokers(views.brokers(self));
        if (request.getWithReplicaGroups()) {
            response.setReplicaGroups(views.replicaGroups());
        }
        streams.values().stream()
                .filter(stream -> stream.status() != StreamStatus.DELETING && !stream.isDeleted())
                .forEach(stream -> response.addTopics(views.topic(stream, withShards.contains(stream.name()))));
        return response.build();
    }

    private boolean hasTieredObjects(ConfigureTopicCommand command) {
        MetadataImage image = backend.image();
        StreamInfo stream = image.stream(command.getName()).orElse(null);
        if (stream == null || !image.cluster().tier().exists()) {
            return false;
        }
        TierViews tier = new TierViews(image, backend.liveness(), time.monotonicNanos());
        boolean beginsCompaction = !stream.topic().isCompacted()
                && stream.topic()
                        .withConfigs(TopicCommands.configsAfter(stream, command))
                        .isCompacted();
        return beginsCompaction ? tier.checkForObjects(stream) : tier.hasObjects(stream);
    }

    /** A first write needs less permission, so it must not be able to make a stream elastic. */
    private static PartitioningRule rule(SetPartitioningRequest request) {
        return switch (request.getPartitioning()) {
            case PARTITIONING_FIXED -> PartitioningRule.PARTITIONING_RULE_FIXED;
            case PARTITIONING_ELASTIC -> {
                if (request.getFirstWrite()) {
                    throw new MillraceException(
                            ErrorCode.VALIDATION, "With first_write, the partitioning must be PARTITIONING_FIXED.");
                }
                yield PartitioningRule.PARTITIONING_RULE_ELASTIC;
            }
            case PARTITIONING_UNSPECIFIED, UNRECOGNIZED ->
                throw new MillraceException(
                        ErrorCode.VALIDATION, "The partitioning must be PARTITIONING_FIXED or PARTITIONING_ELASTIC.");
        };
    }

    private static ProducerIdRange range(Response response) {
        Response.ProducerIds ids = (Response.ProducerIds) response;
        return ProducerIdRange.newBuilder()
                .setFirst(ids.first())
                .setCount(ids.count())
                .build();
    }

    private Topic changed(Response response) {
        return views(backend.image()).topic(((Response.TopicChanged) response).stream(), false);
    }

    private TopicViews views(MetadataImage image) {
        return new TopicViews(image, backend.liveness(), time.monotonicNanos());
    }
}
