package io.millrace.kafka.metadata;

import com.google.protobuf.ByteString;
import io.millrace.common.metadata.Partitions;
import io.millrace.kafka.api.Handler;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.api.TopicNames;
import io.millrace.proto.api.v1.DescribeTopicsRequest;
import io.millrace.proto.api.v1.DescribeTopicsResponse;
import io.millrace.proto.api.v1.PartitionDescription;
import io.millrace.proto.api.v1.Topic;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/** Answers Metadata requests. A topic is reported missing only if the leading controller says so. */
final class MetadataHandler implements Handler<MetadataRequestData> {

    private final TopicDirectory directory;

    MetadataHandler(TopicDirectory directory) {
        this.directory = directory;
    }

    @Override
    public CompletableFuture<MetadataResponseData> handle(RequestContext context, MetadataRequestData request) {
        return describeRequested(context, request).thenApply(response -> {
            if (request.includeClusterAuthorizedOperations()) {
                response.setClusterAuthorizedOperations(AuthorizedOperations.onCluster(context));
            }
            if (request.includeTopicAuthorizedOperations()) {
                for (MetadataResponseTopic topic : response.topics()) {
                    topic.setTopicAuthorizedOperations(AuthorizedOperations.onTopic(context, topic.name()));
                }
            }
            return response;
        });
    }

    private CompletableFuture<MetadataResponseData> describeRequested(
            RequestContext context, MetadataRequestData request) {
        boolean all = request.topics() == null
                || (context.version() == 0 && request.topics().isEmpty());
        List<MetadataRequestTopic> requested = all ? List.of() : request.topics();
        if (context.version() < 12 && requested.stream().anyMatch(it -> it.name() == null || hasId(it))) {
            throw new InvalidRequestException("Topic IDs need version 12 of Metadata.");
        }
        if (all) {
            return describeAll(context, "", Integer.MAX_VALUE);
        }
        return requested.stream().anyMatch(MetadataHandler::hasId)
                ? describeIds(
                        context,
                        requested.stream()
                                .filter(MetadataHandler::hasId)
                                .map(MetadataRequestTopic::topicId)
                                .distinct()
                                .toList())
                : describeNames(
                        context,
                        requested.stream()
                                .map(it -> Objects.requireNonNullElse(it.name(), ""))
                                .distinct()
                                .toList(),
                        request.allowAutoTopicCreation());
    }

    /** Describes the topics that the caller may see, as far as a page needs them; see {@link TopicQuery}. */
    CompletableFuture<MetadataResponseData> describeAll(RequestContext context, String from, int partitions) {
        DescribeTopicsRequest all =
                DescribeTopicsRequest.newBuilder().setAll(true).build();
        return directory
                .describe(context, new TopicQuery(all, name -> mayDescribe(context, name), from, partitions))
                .thenApply(found -> withoutUnopened(context, found))
                .thenApply(found -> {
                    Cluster cluster = new Cluster(context, found.response());
                    found.response().getTopicsList().forEach(cluster::add);
                    return cluster.response;
                });
    }

    private CompletableFuture<MetadataResponseData> describeIds(RequestContext context, List<Uuid> ids) {
        DescribeTopicsRequest.Builder query = DescribeTopicsRequest.newBuilder();
        ids.forEach(id -> query.addIds(ByteString.copyFrom(ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .flip())));
        // A caller who may not list the streams does not learn which others exist.
        boolean mayList = context.allows(TopicServiceGrpc.getDescribeTopicsMethod(), query.build());
        return describeOpened(context, TopicQuery.of(query.build(), name -> mayList || mayDescribe(context, name)))
                .thenApply(found -> {
                    Cluster cluster = new Cluster(context, found.response());
                    Map<Uuid, Topic> topics = new HashMap<>();
                    found.response().getTopicsList().forEach(topic -> topics.put(id(topic), topic));
                    for (Uuid id : ids) {
                        Topic topic = topics.get(id);
                        if (topic != null && mayDescribe(context, topic.getName())) {
                            cluster.add(topic);
                        } else {
                            Errors missing = found.confirmed() ? Errors.UNKNOWN_TOPIC_ID : Errors.LEADER_NOT_AVAILABLE;
                            Errors error = topic == null ? missing : Errors.TOPIC_AUTHORIZATION_FAILED;
                            cluster.response
                                    .topics()
                                    .add(new MetadataResponseTopic()
                                            .setName(null)
                                            .setTopicId(id)
                                            .setErrorCode(error.code()));
                        }
                    }
                    return cluster.response;
                });
    }

    /** Waits briefly for topics that are being created, because their clients may just have been told that they exist. */
    private CompletableFuture<TopicDirectory.Found> describeOpened(RequestContext context, TopicQuery query) {
        return directory.describe(context, query).thenCompose(found -> {
            CompletableFuture<?>[] opening = found.response().getTopicsList().stream()
                    .filter(topic -> isUnopened(context, topic))
                    .map(topic -> AutoCreation.awaitOpen(context, topic.getName()))
                    .toArray(CompletableFuture<?>[]::new);
            return opening.length == 0
                    ? CompletableFuture.completedFuture(found)
                    : CompletableFuture.allOf(opening)
                            .thenCompose(waited -> directory.describe(context, query))
                            .thenApply(current -> withoutUnopened(context, current));
        });
    }

    /** In Kafka, a topic either has its partitions or does not exist, and admin clients throw for anything in between. */
    private static TopicDirectory.Found withoutUnopened(RequestContext context, TopicDirectory.Found found) {
        List<Topic> opened = found.response().getTopicsList().stream()
                .filter(topic -> !isUnopened(context, topic))
                .toList();
        return new TopicDirectory.Found(
                found.response().toBuilder().clearTopics().addAllTopics(opened).build(), found.confirmed());
    }

    /** A stream whose partitions are being numbered after an upgrade is not ready either, but must not look deleted. */
    private static boolean isUnopened(RequestContext context, Topic topic) {
        return !topic.getReady()
                && context.backend().image().get().stream(topic.getName())
                        .filter(Partitions::needNumbers)
                        .isEmpty();
    }

    /** Describes the topics in the given order, each with an error if it is missing or not allowed. */
    CompletableFuture<MetadataResponseData> describeNames(RequestContext context, List<String> names, boolean create) {
        Map<String, Errors> rejected = new HashMap<>();
        DescribeTopicsRequest.Builder query = DescribeTopicsRequest.newBuilder();
        for (String name : names) {
            if (!TopicNames.isValid(name)) {
                rejected.put(name, Errors.INVALID_TOPIC_EXCEPTION);
            } else if (!context.authorize(TopicServiceGrpc.getDescribeTopicsMethod(), byName(name))) {
                rejected.put(name, Errors.TOPIC_AUTHORIZATION_FAILED);
            } else {
                query.addNames(name);
            }
        }
        TopicQuery allowed = TopicQuery.of(query.build(), name -> true);
        if (!create || context.backend().autoCreatePartitions() == 0) {
            return describeOpened(context, allowed).thenApply(found -> response(context, names, found, rejected));
        }
        return directory.describe(context, allowed).thenCompose(found -> {
            if (!found.confirmed()) {
                return CompletableFuture.completedFuture(response(context, names, found, rejected));
            }
            return AutoCreation.ensure(context, query.getNamesList(), topicsByName(found))
                    .thenCompose(errors -> {
                        rejected.putAll(errors);
                        return errors.containsValue(Errors.LEADER_NOT_AVAILABLE)
                                ? directory.describe(context, allowed)
                                : CompletableFuture.completedFuture(found);
                    })
                    .thenApply(current -> response(context, names, current, rejected));
        });
    }

    private static MetadataResponseData response(
            RequestContext context, List<String> names, TopicDirectory.Found found, Map<String, Errors> rejected) {
        Map<String, Topic> topics = topicsByName(found);
        Cluster cluster = new Cluster(context, found.response());
        Errors missing = found.confirmed() ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.LEADER_NOT_AVAILABLE;
        for (String name : names) {
            Topic topic = topics.get(name);
            if (topic == null) {
                cluster.response.topics().add(failed(name, rejected.getOrDefault(name, missing)));
            } else {
                cluster.add(topic);
            }
        }
        return cluster.response;
    }

    private static Map<String, Topic> topicsByName(TopicDirectory.Found found) {
        Map<String, Topic> topics = new HashMap<>();
        found.response().getTopicsList().forEach(topic -> topics.put(topic.getName(), topic));
        return topics;
    }

    static boolean mayDescribe(RequestContext context, String name) {
        return context.allows(TopicServiceGrpc.getDescribeTopicsMethod(), byName(name));
    }

    private static DescribeTopicsRequest byName(String name) {
        return DescribeTopicsRequest.newBuilder().addNames(name).build();
    }

    private static boolean hasId(MetadataRequestTopic topic) {
        return !topic.topicId().equals(Uuid.ZERO_UUID);
    }

    private static Uuid id(Topic topic) {
        ByteBuffer bytes = topic.getId().asReadOnlyByteBuffer();
        return new Uuid(bytes.getLong(), bytes.getLong());
    }

    private static MetadataResponseTopic failed(String name, Errors error) {
        return new MetadataResponseTopic().setName(name).setErrorCode(error.code());
    }

    /** A response that has its brokers, and to which topics are added. */
    private static final class Cluster {

        final MetadataResponseData response = new MetadataResponseData();
        private final ReachableBrokers brokers;

        Cluster(RequestContext context, DescribeTopicsResponse found) {
            brokers = new ReachableBrokers(found.getBrokers(), context.client().listener());
            response.setClusterId(found.getBrokers().getClusterId()).setControllerId(brokers.controllerId());
            brokers.all()
                    .forEach(broker -> response.brokers()
                            .add(new MetadataResponseBroker()
                                    .setNodeId(broker.id())
                                    .setHost(broker.host())
                                    .setPort(broker.port())
                                    .setRack(broker.rack())));
        }

        void add(Topic topic) {
            MetadataResponseTopic described = failed(
                            topic.getName(), topic.getReady() ? Errors.NONE : Errors.LEADER_NOT_AVAILABLE)
                    .setTopicId(id(topic));
            List<PartitionDescription> partitions = new ArrayList<>(topic.getPartitionsList());
            partitions.addAll(topic.getAnnouncedPartitionsList());
            for (PartitionDescription partition : partitions) {
                boolean led = brokers.contains(partition.getLeaderId());
                described
                        .partitions()
                        .add(new MetadataResponsePartition()
                                .setErrorCode((led ? Errors.NONE : Errors.LEADER_NOT_AVAILABLE).code())
                                .setPartitionIndex(partition.getNumber())
                                .setLeaderId(led ? partition.getLeaderId() : ReachableBrokers.NONE)
                                .setLeaderEpoch(partition.getLeaderEpoch())
                                .setReplicaNodes(partition.getReplicaIdsList())
                                .setIsrNodes(partition.getInSyncIdsList())
                                .setOfflineReplicas(partition.getOfflineIdsList()));
            }
            response.topics().add(described);
        }
    }
}
