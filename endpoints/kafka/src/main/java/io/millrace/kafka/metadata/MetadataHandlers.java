package io.millrace.kafka.metadata;

import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.net.Endpoint;
import io.millrace.kafka.api.Handlers;
import io.millrace.kafka.api.RequestContext;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Registers Metadata, DescribeTopicPartitions and DescribeCluster. */
public final class MetadataHandlers {

    /** The endpoint type of DescribeCluster that asks for brokers. The other one asks for KRaft controllers. */
    private static final byte BROKERS = 1;

    private MetadataHandlers() {}

    /** Adds the handlers. */
    public static void register(Handlers handlers, TopicDirectory directory) {
        MetadataHandler metadata = new MetadataHandler(directory);
        handlers.add(ApiKeys.METADATA, 0, 13, MetadataRequestData.class, metadata);
        handlers.add(
                ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
                0,
                0,
                DescribeTopicPartitionsRequestData.class,
                new TopicPages(metadata));
        handlers.add(
                ApiKeys.DESCRIBE_CLUSTER,
                0,
                2,
                DescribeClusterRequestData.class,
                (context, request) -> describeCluster(directory, context, request));
    }

    private static CompletableFuture<DescribeClusterResponseData> describeCluster(
            TopicDirectory directory, RequestContext context, DescribeClusterRequestData request) {
        if (request.endpointType() != BROKERS) {
            Errors error = request.endpointType() == BROKERS + 1
                    ? Errors.MISMATCHED_ENDPOINT_TYPE
                    : Errors.UNSUPPORTED_ENDPOINT_TYPE;
            throw error.exception("Millrace has no KRaft controllers. Use bootstrap.servers.");
        }
        return directory.brokers(context).thenApply(brokers -> {
            ReachableBrokers reachable =
                    new ReachableBrokers(brokers, context.client().listener());
            DescribeClusterResponseData response = new DescribeClusterResponseData()
                    .setClusterId(brokers.getClusterId())
                    .setControllerId(reachable.controllerId());
            if (request.includeClusterAuthorizedOperations()) {
                response.setClusterAuthorizedOperations(AuthorizedOperations.onCluster(context));
            }
            reachable
                    .all()
                    .forEach(broker -> response.brokers()
                            .add(new DescribeClusterBroker()
                                    .setBrokerId(broker.id())
                                    .setHost(broker.host())
                                    .setPort(broker.port())
                                    .setRack(broker.rack())));
            if (request.includeFencedBrokers()) {
                addStopped(context, reachable, response);
            }
            return response;
        });
    }

    /** Adds the brokers that are registered but not running, which Kafka calls fenced. */
    private static void addStopped(
            RequestContext context, ReachableBrokers running, DescribeClusterResponseData response) {
        for (NodeInfo node : context.backend().image().get().nodes().values()) {
            String address = node.broker().addresses().get(context.client().listener());
            if (address != null && !running.contains(node.broker().id())) {
                Endpoint endpoint = Endpoint.parse(address, Endpoint.KAFKA_PORT);
                response.brokers()
                        .add(new DescribeClusterBroker()
                                .setBrokerId(node.broker().id())
                                .setHost(endpoint.host())
                                .setPort(endpoint.port())
                                .setRack(node.zone())
                                .setIsFenced(true));
            }
        }
    }
}
