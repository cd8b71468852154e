package io.millrace.access;

import io.millrace.common.delivery.DeliveryArns;
import io.millrace.common.metadata.Definitions;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How policies name the things of a cluster.
 *
 * @param region as ARNs have it
 * @param account twelve digits
 * @param clusterId of the cluster
 * @param lookup what only the cluster knows
 */
public record ResourceNames(String region, String account, String clusterId, Lookup lookup) {

    /** What requests do not say of the things that they name. Thread-safe. */
    public interface Lookup {

        /**
         * The stream that a shard iterator is of.
         *
         * @throws io.millrace.common.error.MillraceException when this cluster did not make the iterator: its signature is checked
         */
        String streamOf(String shardIterator);

        /** When a consumer was registered, in seconds since 1970; 0 when there is no such consumer. */
        long registeredSeconds(String stream, String consumer);

        /** Id of a delivery; {@code *} when there is none of that name. */
        String deliveryId(String name);

        /** Whether a delivery of that name was made over the Firehose API. */
        boolean isDeliveryStream(String name);

        /** The stream that a delivery reads; empty when records are put into it, or there is no such delivery. */
        Optional<String> sourceOf(String delivery);

        /** Whether a delivery keeps the records that are put into it in this stream. */
        boolean isOwnedByDelivery(String stream);

        /** The identity that an access key calls as, such as {@code user/alice}; {@code user/*} when there is no such key. */
        String ownerOfKey(String accessKeyId);

        /** Returns the names of all streams except those that store the messages of standalone queues. */
        default List<String> streamsOfUsers() {
            return List.of();
        }

        /** Returns the stream that has a name, and the deleted ones that had it. */
        default List<Namesake> namesakes(String name) {
            return List.of();
        }

        /** Returns the streams that an erasure in those of a name also changes, each with its own name. */
        default List<Map.Entry<String, Namesake>> copies(String name) {
            return List.of();
        }

        /** Returns what users have defined, such as queues. */
        default Definitions definitions() {
            return Definitions.NONE;
        }
    }

    /** One of the streams that have or had a name. */
    public record Namesake(long uid, boolean isDeleted, Map<String, String> tags) {}

    /** Name of a stream. */
    public String stream(String name) {
        return "arn:aws:kinesis:" + region + ":" + account + ":stream/" + name;
    }

    /** Name of a registered consumer; of its stream when the consumer's own name is empty. */
    public String consumer(String stream, String consumer) {
        return consumer.isEmpty()
                ? stream(stream)
                : stream(stream) + "/consumer/" + consumer + ":" + lookup.registeredSeconds(stream, consumer);
    }

    /** Name of a channel, as Kinesis calls deliveries. */
    public String channel(String delivery) {
        return new DeliveryArns(region, account).channel(lookup.deliveryId(delivery));
    }

    /** Name of a delivery stream, as Firehose calls deliveries. */
    public String deliveryStream(String delivery) {
        return new DeliveryArns(region, account).deliveryStream(delivery);
    }

    /** Name of a delivery in the API that it was made over. */
    public String delivery(String name) {
        return isDeliveryStream(name) ? deliveryStream(name) : channel(name);
    }

    public boolean isDeliveryStream(String delivery) {
        return lookup.isDeliveryStream(delivery);
    }

    public String streamOf(String shardIterator) {
        return stream(lookup.streamOf(shardIterator));
    }

    /** Name of a lease table. */
    public String table(String name) {
        return "arn:aws:dynamodb:" + region + ":" + account + ":table/" + name;
    }

    /** Name of a consumer group; with {@code *} all of them, as in the next ones. */
    public String group(String name) {
        return own("group", name);
    }

    public String transactionalId(String id) {
        return own("transactional-id", id);
    }

    public String schema(String name) {
        return own("schema", name);
    }

    public String node(String name) {
        return own("node", name);
    }

    public String user(String name) {
        return own("user", name);
    }

    public String cluster() {
        return own("cluster", clusterId);
    }

    private String own(String kind, String name) {
        return "arn:aws:millrace:" + region + ":" + account + ":" + kind + "/" + name;
    }
}
