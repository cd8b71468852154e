package io.millrace.controller.api;

import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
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
import io.millrace.controller.calls.AdminCalls.Change;
import io.millrace.controller.command.Response;
import io.millrace.controller.command.TopicCommands;
import io.millrace.proto.api.v1.AllocateProducerIdsRequest;
import io.millrace.proto.api.v1.Brokers;
import io.millrace.proto.api.v1.ConfigureTopicRequest;
import io.millrace.proto.api.v1.CreateTopicRequest;
import io.millrace.proto.api.v1.DescribeBrokersRequest;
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
import java.util.function.Function;

/** TopicService on a controller. The leader responds, and the others forward calls to it. Handlers do not block. */
public final class TopicApi extends TopicServiceGrpc.TopicServiceImplBase {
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
    public void describeBrokers(DescribeBrokersRequest request, StreamObserver<Brokers> caller) {
        calls.read(
                TopicServiceGrpc.getDescribeBrokersMethod(),
                request,
                caller,
                () -> views(image()).brokers(self));
    }

    @Override
    public void describeTopics(DescribeTopicsRequest request, StreamObserver<DescribeTopicsResponse> caller) {
        calls.read(TopicServiceGrpc.getDescribeTopicsMethod(), request, caller, () -> describe(request));
    }

    private DescribeTopicsResponse describe(DescribeTopicsRequest request) {
        MetadataImage image = image();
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
        streams.values().stream()
                .filter(stream -> stream.status() != StreamStatus.DELETING && !stream.isDeleted())
                .forEach(stream -> response.addTopics(views.topic(stream, withShards.contains(stream.name()))));
        return response.build();
    }

    @Override
    public void createTopic(CreateTopicRequest request, StreamObserver<Topic> caller) {
        calls.later(TopicServiceGrpc.getCreateTopicMethod(), request, caller, it -> {
            requireTopics(backend.image());
            return creator.create(it).thenApply(this::changed);
        });
    }

    @Override
    public void growTopic(GrowTopicRequest request, StreamObserver<Topic> caller) {
        change(
                TopicServiceGrpc.getGrowTopicMethod(),
                request,
                caller,
                it -> TopicCommand.newBuilder()
                        .setValidateOnly(it.getValidateOnly())
                        .setGrow(GrowTopicCommand.newBuilder()
                                .setName(it.getName())
                                .setPartitionCount(it.getPartitionCount())));
    }

    @Override
    public void configureTopic(ConfigureTopicRequest request, StreamObserver<Topic> caller) {
        change(
                TopicServiceGrpc.getConfigureTopicMethod(),
                request,
                caller,
                it -> TopicCommand.newBuilder()
                        .setValidateOnly(it.getValidateOnly())
                        .setConfigure(ConfigureTopicCommand.newBuilder()
                                .setName(it.getName())
                                .putAllSet(TopicCommands.checked(image().cluster(), it.getSetMap()))
                                .addAllReset(it.getResetList().stream()
                                        .map(name -> TopicConfigs.named(name).name())
                                        .distinct()
                                        .toList())
                                .setReplace(it.getReplace())
                                .setHasTieredObjects(hasTieredObjects(it.getName()))
                                .setConfirmCleaning(confirmsCleaning(it))));
    }

    private boolean hasTieredObjects(String name) {
        MetadataImage image = image();
        return image.cluster().tier().exists()
                && image.stream(name)
                        .filter(new TierViews(image, backend.liveness(), time.monotonicNanos())::hasObjects)
                        .isPresent();
    }

    private boolean confirmsCleaning(ConfigureTopicRequest request) {
        if (request.getConfirmCleaning()) {
            image().cluster().require(FeatureLevels.COMPACTION, "cleaned topics");
        }
        return request.getConfirmCleaning();
    }

    @Override
    public void setPartitioning(SetPartitioningRequest request, StreamObserver<Topic> caller) {
        change(
                TopicServiceGrpc.getSetPartitioningMethod(),
                request,
                caller,
                it -> TopicCommand.newBuilder()
                        .setSetPartitioning(SetPartitioningCommand.newBuilder()
                                .setName(it.getName())
                                .setPartitioning(rule(it))
                                .setFirstWrite(it.getFirstWrite())));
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

    @Override
    public void allocateProducerIds(AllocateProducerIdsRequest request, StreamObserver<ProducerIdRange> caller) {
        calls.write(
                TopicServiceGrpc.getAllocateProducerIdsMethod(),
                request,
                caller,
                new Change<>(it -> entry(TopicCommand.newBuilder().setAllocateProducerIds(true)), TopicApi::range));
    }

    private static ProducerIdRange range(Response response) {
        Response.ProducerIds ids = (Response.ProducerIds) response;
        return ProducerIdRange.newBuilder()
                .setFirst(ids.first())
                .setCount(ids.count())
                .build();
    }

    private <Q> void change(
            MethodDescriptor<Q, Topic> method,
            Q request,
            StreamObserver<Topic> caller,
            Function<Q, TopicCommand.Builder> command) {
        calls.write(method, request, caller, new Change<>(command.andThen(this::entry), this::changed));
    }

    private Topic changed(Response response) {
        return views(image()).topic(((Response.TopicChanged) response).stream(), false);
    }

    private MetadataEntry entry(TopicCommand.Builder command) {
        requireTopics(backend.image());
        return TopicCommands.entry(command);
    }

    private MetadataImage image() {
        MetadataImage image = backend.image();
        requireTopics(image);
        return image;
    }

    private static void requireTopics(MetadataImage image) {
        image.cluster().require(FeatureLevels.TOPICS, "Kafka topics");
    }

    private TopicViews views(MetadataImage image) {
        return new TopicViews(image, backend.liveness(), time.monotonicNanos());
    }
}
