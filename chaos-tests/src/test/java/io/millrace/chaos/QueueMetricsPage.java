package io.millrace.chaos;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;

/** Reads the metrics of servers, to find those of a queue. */
final class QueueMetricsPage {

    private QueueMetricsPage() {}

    static boolean anyHas(ClusterUnderTest cluster, String text) {
        return IntStream.range(0, ClusterUnderTest.SERVERS)
                .anyMatch(server -> of(cluster, server).contains(text));
    }

    static String of(ClusterUnderTest cluster, int server) {
        try (InputStream page = URI.create(cluster.server(server).adminUrl() + "/metrics")
                .toURL()
                .openStream()) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
