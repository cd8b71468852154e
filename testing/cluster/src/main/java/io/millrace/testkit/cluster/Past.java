package io.millrace.testkit.cluster;

import io.millrace.client.BalanceDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.ShardDescription;
import io.millrace.node.shard.ProducerRetention;
import io.millrace.testkit.Await;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;

/**
 * Creates streams that look as if they had been in use for months. Each has the name of a deleted stream, and each of its
 * partitions remembers {@link #PRODUCERS} former producers. If the cluster has several replica groups, the first partition has
 * moved, and an elastic stream has three closed shards. The old records are gone, so readers get only what the test writes, but offsets do not begin at 0.
 *
 * <p>The cluster needs a Kafka port, and must not require authentication. Not thread-safe.
 */
public final class Past implements AutoCloseable {

    /** More than a shard always remembers. */
    public static final int PRODUCERS = ProducerRetention.MIN_PER_SHARD + 50;

    private final MillraceClient client;
    private final Admin admin;
    private final FormerProducers producers = new FormerProducers(PRODUCERS);

    /** @param client stays open when this is closed */
    public Past(MillraceClient client, KafkaClients kafka) {
        this.client = client;
        admin = kafka.admin(Map.of());
    }

    /** Creates a stream with fixed shards, to which Kafka clients can write. */
    public void topic(String name, int partitions) {
        TestStreams streams = new TestStreams(client);
        streams.createTopic(name, 1);
        streams.delete(name);
        streams.createTopic(name, partitions);
        Await.until("the former producers have written to " + name, () -> {
            // A server that has not heard of the deletion would describe the earlier stream.
            var described = join(admin.describeTopics(List.of(name)).allTopicNames()).values().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .toList();
            producers.write(name, described);
            return client.topics().offsets(name, numbers(partitions)).values().stream()
                    .allMatch(offsets -> offsets.end() >= PRODUCERS);
        });
        moveFirstPartition(name);
        join(admin.deleteRecords(numbers(partitions).stream()
                        .collect(Collectors.toMap(
                                number -> new TopicPartition(name, number),
                                number -> RecordsToDelete.beforeOffset(-1))))
                .all());
    }

    /** Creates a stream that can be resharded. Its last shard has been split and merged again, which has closed three shards. */
    public void stream(String name, int shards) {
        topic(name, shards);
        TestStreams.change(name + " is elastic", () -> client.topics().makeElastic(name), () -> false);
        ShardDescription last = client.admin().listShards(name).get(shards - 1);
        reshard(
                name,
                last.shardId(),
                () -> client.admin()
                        .splitShard(name, last.shardId(), last.range().middle()));
        List<String> halves = children(name, last.shardId());
        reshard(name, halves.get(0), () -> client.admin().mergeShards(name, halves.get(0), halves.get(1)));
    }

    private void reshard(String name, String parent, Runnable call) {
        TestStreams.change(
                parent + " of " + name + " is closed",
                call,
                () -> !children(name, parent).isEmpty());
        client.admin().awaitActive(name, Await.LIMIT);
    }

    private List<String> children(String name, String parent) {
        return client.admin().listShards(name).stream()
                .filter(shard -> shard.parents().contains(parent))
                .map(ShardDescription::shardId)
                .toList();
    }

    private void moveFirstPartition(String name) {
        int from = firstGroup(name);
        client.operations().balance().groups().stream()
                .filter(group -> group.number() != from && !group.retiring())
                .map(BalanceDescription.Group::number)
                .findFirst()
                .ifPresent(to -> {
                    TestStreams.change(
                            name + " begins to move",
                            () -> client.operations().movePartition(name, 0, to),
                            () -> firstGroup(name) != from);
                    Await.until(
                            "the first partition of " + name + " has moved",
                            () -> firstGroup(name) != from
                                    && client.operations().balance().moves().stream()
                                            .noneMatch(move -> move.stream().equals(name)),
                            () -> client.operations().balance().toString());
                });
    }

    private int firstGroup(String name) {
        return client.admin().listShards(name).get(0).group();
    }

    private static List<Integer> numbers(int count) {
        return IntStream.range(0, count).boxed().toList();
    }

    private static <T> T join(KafkaFuture<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }

    @Override
    public void close() {
        admin.close();
    }
}
