package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ConsumerGroup;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.FunctionSettings;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.ShardDescription;
import io.millrace.client.StartPosition;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.cluster.TestCluster;
import io.millrace.testkit.cluster.TestStreams;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The controller cannot tell a server that is down from one that is cut off with a wrong time, so these readers start at offsets. */
class LatestWithoutAServerIT {

    private static final String STREAM = "orders";

    private final List<String> ofGroup = new CopyOnWriteArrayList<>();
    private final List<String> ofFunction = new CopyOnWriteArrayList<>();
    private final List<String> ofQueue = new ArrayList<>();

    @Test
    void eachReaderGetsExactlyTheRecordsAfterItsStart(@TempDir Path directory) throws Exception {
        try (TestHandlers handlers = new TestHandlers();
                TestCluster cluster = TestCluster.builder(directory)
                        .servers(3)
                        .unlimited()
                        .setting("delivery.allowed-hosts", "http://127.0.0.1:*")
                        .start()) {
            MillraceClient client = cluster.client();
            cluster.streams().create(STREAM, 1);
            cluster.streams().put(STREAM, "key", "closed");
            split(client, 0);
            cluster.streams().put(STREAM, "key", "open");
            cluster.stop(2);

            startReaders(client, handlers);
            cluster.streams().put(STREAM, "key", "first");
            split(client, 1);
            split(client, 2);
            cluster.streams().put(STREAM, "key", "second");

            var unused = client.functions().resume("function");
            try (ConsumerGroup group = join(client)) {
                Await.until(
                        "all have the last record",
                        () -> {
                            client.queues()
                                    .receive("queue", ReceiveOptions.upTo(10))
                                    .forEach(it -> ofQueue.add(it.text()));
                            return Stream.of(ofGroup, ofFunction, ofQueue, lines(cluster.delivered()))
                                    .allMatch(records -> records.contains("second"));
                        },
                        () -> List.of(ofGroup, ofFunction, ofQueue, lines(cluster.delivered()))
                                .toString());
                assertThat(group.problems()).isEmpty();
            }
            assertThat(List.of(ofGroup, ofFunction, ofQueue, lines(cluster.delivered())))
                    .allSatisfy(records -> assertThat(records).containsOnly("first", "second"));
            assertThat(client.groups().explainGroup("group").get(0).state()).isEqualTo("BEFORE_START");
            assertThat(client.groups().listGroups())
                    .hasSize(3)
                    .map(group -> client.groups().describeGroup(group.name()).streams())
                    .as("no start is a time")
                    .containsOnly(Map.of(STREAM, Optional.of(StartPosition.trimHorizon())));
        }
    }

    private void startReaders(MillraceClient client, TestHandlers handlers) {
        String url = handlers.serve("function", (event, attempt) -> {
            ofFunction.addAll(TestHandlers.payloads(event));
            return TestHandlers.Reply.OK;
        });
        client.functions()
                .create("function", FunctionSettings.ofStream(STREAM).url(url).build());
        var unused = client.functions().pause("function");
        client.queues().createOverStream("queue", STREAM, StartPosition.latest(), QueueSettings.defaults());
        client.deliveries()
                .create(new NewDelivery(
                        "files",
                        STREAM,
                        StartPosition.latest(),
                        DeliveryFormat.TEXT,
                        new ObjectDestination("files", "", "", ObjectCompression.NONE, Duration.ofSeconds(1)),
                        Map.of()));
        join(client).close();
    }

    private ConsumerGroup join(MillraceClient client) {
        return client.consumerGroup("group").stream(STREAM, StartPosition.latest())
                .start(record -> ofGroup.add(new String(record.data(), StandardCharsets.UTF_8)));
    }

    private static void split(MillraceClient client, int number) {
        client.admin().awaitActive(STREAM, Await.LIMIT);
        List<ShardDescription> shards = client.admin().listShards(STREAM);
        ShardDescription shard = shards.get(number);
        TestStreams.change(
                "the shard is split",
                () -> client.admin()
                        .splitShard(STREAM, shard.shardId(), shard.range().middle()),
                () -> client.admin().listShards(STREAM).size() > shards.size());
        client.admin().awaitActive(STREAM, Await.LIMIT);
    }

    private static List<String> lines(Path folder) {
        List<String> lines = new ArrayList<>();
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.filter(it -> it.getFileName().toString().startsWith("files-"))
                    .toList()) {
                lines.addAll(Files.readAllLines(file));
            }
        } catch (IOException | UncheckedIOException filesComeAndGo) {
            return List.of();
        }
        return lines;
    }
}
