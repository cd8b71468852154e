package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.metrics.ClientMetric;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Writes docs/reference/metrics.md from what a server shows and from the client's table. */
final class MetricsPage {

    private static final Path PAGE = Path.of("..", "docs", "reference", "metrics.md");
    private static final Pattern FAMILY = Pattern.compile("# HELP (millrace_\\w+) (.+)\n# TYPE \\w+ (\\w+)");

    private static final String SERVERS = """
            # Metrics

            Servers expose Prometheus metrics at `http://SERVER:7402/metrics`. The repository includes
            [alerts and dashboards](../operate/alerts.md) that use them. This page is generated.

            ## Large clusters

            A metric has at most 2,000 series on a server, and a histogram 400 (`metrics.max-series`). That is enough for each of 1,000
            shards to have its own. `millrace_metrics_omitted_series` names the metrics that exceed the limit:

            | Type | Beyond the limit |
            |---|---|
            | Counter or histogram | Further shards are summed for each stream with `shard="(other)"`, in up to as many series again. The rest is summed in one series whose labels are all `(other)`. Total rates remain correct. |
            | Gauge | Only the largest values are shown, so alerts on lags and stalls still fire. Sums over such a gauge are too low. |

            ## Servers

            | Metric | Type | Description |
            |---|---|---|
            """;

    private static final String CLIENTS = """

            ## The Java SDK

            `MillraceClient.builder().metrics(…)` exports these metrics to Micrometer or Prometheus (see
            [Millrace SDK](../build/client-sdk.md#metrics)). Prometheus appends `_total` to the names of counters.

            | Metric | Type | Labels | Description |
            |---|---|---|---|
            """;

    private MetricsPage() {}

    /** @param metrics what a server of this version shows */
    static void checkAgainst(String metrics) throws IOException {
        String page = markdown(metrics);
        if (System.getProperty("update") != null) {
            Files.writeString(PAGE, page);
        }
        assertThat(Files.readString(PAGE))
                .as("docs/reference/metrics.md; rewrite it with -Dit.test=ReleasedDataIT -Dupdate")
                .isEqualTo(page);
    }

    private static String markdown(String metrics) {
        Map<String, String> rows = new TreeMap<>();
        Matcher family = FAMILY.matcher(metrics);
        while (family.find()) {
            String name = family.group(1);
            if (!name.endsWith("_created")) {
                rows.put(name, "| `" + name + "` | " + family.group(3) + " | " + sentence(family.group(2)) + " |\n");
            }
        }
        StringBuilder page = new StringBuilder(SERVERS);
        rows.values().forEach(page::append);
        page.append(CLIENTS);
        for (ClientMetric metric : ClientMetric.values()) {
            page.append("| `" + metric.metricName() + "` | "
                    + metric.kind().name().toLowerCase(Locale.ROOT) + " | " + String.join(", ", metric.labels())
                    + " | " + metric.help() + " |\n");
        }
        return page.toString();
    }

    private static String sentence(String help) {
        String capital =
                help.startsWith("gRPC") ? help : help.substring(0, 1).toUpperCase(Locale.ROOT) + help.substring(1);
        return capital.endsWith(".") ? capital : capital + ".";
    }
}
