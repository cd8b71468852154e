package io.millrace.chaos.container;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ReaderOptions;
import io.millrace.client.StreamReader;
import io.millrace.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The partitions of the histories heal before anything is checked. Here, clients must make progress while one lasts.
 *
 * <p>The server in the clients' zone is cut off from the others. Its regular counterparts are {@code RouteTest} and
 * {@code IsolatedServerTest}.
 */
@Tag("long")
class CutOffZoneIT {

    private static final String STREAM = "orders";
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @Test
    void clientsLeaveTheServerInTheirZoneAlthoughItResponds() {
        try (ContainerCluster cluster =
                        ContainerCluster.start(HistoryDirectory.emptied("cut-off-zone"), Layout.COMBINED, false);
                MillraceClient client = MillraceClient.builder()
                        .endpoints(cluster.endpoints())
                        .zone("zone-a")
                        .plaintext()
                        .build()) {
            client.admin().createStream(STREAM, 1);
            client.admin().awaitActive(STREAM, TIMEOUT);
            try (Producer producer = client.producer(STREAM);
                    StreamReader subscribed = client.reader(STREAM, ReaderOptions.subscribed());
                    StreamReader polling = client.reader(STREAM, ReaderOptions.polling())) {
                deliver("before", producer, subscribed, polling);
                cluster.cutOff(0);
                deliver("during", producer, subscribed, polling);
                cluster.router().heal();
                deliver("after", producer, subscribed, polling);
            }
        }
    }

    private static void deliver(String text, Producer producer, StreamReader... readers) {
        assertThat(producer.send("key", text.getBytes(UTF_8))).succeedsWithin(TIMEOUT);
        for (StreamReader reader : readers) {
            List<String> read = new ArrayList<>();
            Await.until(
                    "the record '" + text + "' arrives",
                    TIMEOUT,
                    () -> {
                        reader.poll(Duration.ofMillis(200))
                                .forEach(record -> read.add(new String(record.data(), UTF_8)));
                        return !read.isEmpty();
                    },
                    read::toString);
            assertThat(read).containsExactly(text);
        }
    }
}
