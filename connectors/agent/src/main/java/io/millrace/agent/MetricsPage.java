package io.millrace.agent;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.millrace.agent.config.AgentConfig.Metrics;
import io.millrace.agent.flow.Stall;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.env.TimeSource;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Serves the agent's metrics for Prometheus at {@code /metrics}. */
final class MetricsPage implements AutoCloseable {

    /** The only metric with a third label, the {@link Stall.Cause}. */
    static final String STALLED_SECONDS = "millrace_agent_stalled_seconds";

    private final HttpServer server;
    private final ExecutorService thread =
            Executors.newSingleThreadExecutor(DaemonThreads.named("millrace-agent-metrics"));
    private final List<FlowRunner> flows;
    private final TimeSource time;

    private MetricsPage(HttpServer server, List<FlowRunner> flows, TimeSource time) {
        this.time = time;
        this.server = server;
        this.flows = flows;
        server.setExecutor(thread);
        server.createContext("/", this::answer);
        server.start();
    }

    static MetricsPage start(Metrics where, List<FlowRunner> flows, TimeSource time) throws IOException {
        try {
            return new MetricsPage(
                    HttpServer.create(new InetSocketAddress(where.host(), where.port()), 16), flows, time);
        } catch (IOException e) {
            throw new IOException(
                    "cannot listen on " + where.host() + ":" + where.port() + " (metrics.port): " + e.getMessage(), e);
        }
    }

    private void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            boolean isKnown = exchange.getRequestURI().getPath().equals("/metrics");
            byte[] page = (isKnown ? text() : "There is /metrics.\n").getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
            exchange.sendResponseHeaders(isKnown ? 200 : 404, page.length);
            try (OutputStream body = exchange.getResponseBody()) {
                body.write(page);
            }
        }
    }

    /** All metrics in Prometheus' text format. */
    String text() {
        StringBuilder text = new StringBuilder();
        for (AgentMetric metric : AgentMetric.values()) {
            header(text, metric.metricName(), metric.help(), metric.kind());
            flows.forEach(flow -> sample(text, metric.metricName(), flow, "", metric.of(flow.stats())));
        }
        header(text, STALLED_SECONDS, "Time for which the flow has been stalled for this reason, or 0.", "gauge");
        long now = time.wallMillis();
        for (FlowRunner flow : flows) {
            List<Stall> stalls = flow.stats().stalls(now);
            for (Stall.Cause cause : Stall.Cause.values()) {
                long millis = stalls.stream()
                        .filter(stall -> stall.cause() == cause)
                        .mapToLong(stall -> now - stall.sinceMillis())
                        .sum();
                sample(
                        text,
                        STALLED_SECONDS,
                        flow,
                        ",reason=\"" + cause.name().toLowerCase(Locale.ROOT) + "\"",
                        millis / 1e3);
            }
        }
        return text.toString();
    }

    private static void header(StringBuilder text, String name, String help, String kind) {
        text.append("# HELP " + name + " " + help + "\n# TYPE " + name + " " + kind + "\n");
    }

    private static void sample(StringBuilder text, String name, FlowRunner flow, String moreLabels, double value) {
        String number =
                value == Math.rint(value) ? String.valueOf((long) value) : String.format(Locale.ROOT, "%.3f", value);
        text.append(name + "{stream=\"" + flow.route().stream() + "\",pattern=\""
                + escaped(flow.route().source()) + "\"" + moreLabels + "} " + number + "\n");
    }

    private static String escaped(String value) {
        return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }

    @Override
    public void close() {
        server.stop(0);
        thread.shutdownNow();
    }
}
