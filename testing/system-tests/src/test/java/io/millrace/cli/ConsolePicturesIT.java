package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.NewRecord;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.Producer;
import io.millrace.client.StartPosition;
import io.millrace.common.env.Timers;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Takes the screenshots in docs/images from a cluster with the simulated traffic of a shop. It runs only with -Dupdate. */
@Needs({Tool.NODE, Tool.CHROMIUM})
@EnabledIfSystemProperty(named = "update", matches = ".*")
class ConsolePicturesIT {

    private static final Duration TICK = Duration.ofMillis(100);
    private static final Map<String, Integer> SHARDS =
            Map.of("orders", 4, "page-views", 6, "payments", 2, "inventory", 1, "sensor-readings", 2);
    /** The average number of records in a tick. */
    private static final Map<String, Integer> RATES =
            Map.of("orders", 40, "page-views", 110, "payments", 20, "inventory", 4, "sensor-readings", 30);

    private static final List<String> STATUSES = List.of("placed", "paid", "paid", "shipped");
    private static final List<String> CITIES = List.of("Lisbon", "Osaka", "Nairobi", "Montréal", "Austin");

    private final Random random = new Random(1);
    private int ticks;
    private int orders;
    private long id = 48_000;

    @Test
    void takesTheScreenshots(@TempDir Path directory) throws Exception {
        try (TestCluster cluster =
                TestCluster.builder(directory).servers(3).failover().start()) {
            try (MillraceClient client =
                    MillraceClient.builder().endpoints(cluster.endpoints()).build()) {
                SHARDS.forEach(client.admin()::createStream);
                SHARDS.keySet().forEach(name -> client.admin().awaitActive(name, Duration.ofMinutes(1)));
                client.topics().makeFixed("page-views");
                client.schemas().put("orders", "id integer, status text, total decimal(10,2), city text");
                client.deliveries()
                        .create(new NewDelivery(
                                "orders-to-lake",
                                "orders",
                                StartPosition.trimHorizon(),
                                DeliveryFormat.PARQUET,
                                "orders",
                                new ObjectDestination("lake", "", "", ObjectCompression.NONE, Duration.ofSeconds(10)),
                                Optional.empty(),
                                Map.of()));
                List<ConsumerGroup> groups = List.of(
                        group(client, "billing", "orders", 1),
                        group(client, "billing", "orders", 2),
                        group(client, "fulfillment", "orders", 1),
                        group(client, "fraud-detection", "payments", 1),
                        group(client, "recommendations", "page-views", 1),
                        group(client, "search-indexer", "inventory", 1));
                Map<String, Producer> producers = new TreeMap<>();
                SHARDS.keySet().forEach(name -> producers.put(name, client.producer(name)));
                Timers.Timer timer = cluster.environment().timers().every(TICK, () -> tick(producers));
                ObjectNode task = JsonNodeFactory.instance
                        .objectNode()
                        .put("url", cluster.consoleUrl())
                        .put(
                                "pictures",
                                Path.of("../..", "docs", "images").toRealPath().toString());
                try (Program browser = BrowserScript.start("pictures", task)) {
                    assertThat(browser.exitCode(Duration.ofMinutes(4)))
                            .as(browser::logTail)
                            .isZero();
                } finally {
                    timer.cancel();
                    groups.forEach(ConsumerGroup::close);
                }
            }
        }
    }

    private static ConsumerGroup group(MillraceClient client, String name, String stream, int worker) {
        return client.consumerGroup(name).stream(stream)
                .workerId(name + "-" + worker)
                .start(record -> {});
    }

    private void tick(Map<String, Producer> producers) {
        ticks++;
        producers.forEach((stream, producer) -> {
            double wave = 1 + 0.4 * Math.sin(ticks / (40.0 + 3 * stream.length()));
            for (int i = 0; i < RATES.get(stream) * wave; i++) {
                producer.send(record(stream));
            }
        });
    }

    private NewRecord record(String stream) {
        boolean isHot = random.nextInt(100) < 2 * stream.length();
        String kind = switch (stream) {
            case "sensor-readings" -> "sensor-";
            case "inventory" -> "sku-";
            case "page-views" -> "session-";
            default -> "customer-";
        };
        String key = kind + (isHot ? 1000 + 137 * stream.length() + 61 * random.nextInt(2) : random.nextInt(9000));
        String total = stream.equals("orders") && ++orders % 4000 == 500
                ? "\"unknown\""
                : String.format(Locale.ROOT, "%.2f", 5 + random.nextInt(30_000) / 100.0);
        String json = "{\"id\":" + ++id + ",\"status\":\"" + STATUSES.get(random.nextInt(STATUSES.size()))
                + "\",\"total\":" + total + ",\"currency\":\"EUR\",\"city\":\""
                + CITIES.get(random.nextInt(CITIES.size())) + "\"}";
        NewRecord record = NewRecord.of(key, json.getBytes(StandardCharsets.UTF_8));
        return stream.equals("orders")
                ? record.withHeader("source", "checkout").withHeader("trace-id", Long.toHexString(random.nextLong()))
                : record;
    }
}
