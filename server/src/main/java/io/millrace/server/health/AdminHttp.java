package io.millrace.server.health;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.millrace.common.env.DaemonThreads;
import io.millrace.server.config.ListenConfig;
import io.millrace.web.PageServer;
import io.millrace.web.PageServer.Page;
import io.prometheus.client.Collector.MetricFamilySamples;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.exporter.common.TextFormat;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The admin port: {@code /metrics}, {@code /health/live}, {@code /health/ready}; plain HTTP, shows no records and no secrets. Each
 * of the two pages that take work has a thread, so that one that hangs stops no other; {@code /health/live} needs none.
 */
public final class AdminHttp implements AutoCloseable {

    private static final JsonFactory JSON = new JsonFactory();
    private static final int OK = 200;
    private static final int NOT_FOUND = 404;
    private static final int NOT_READY = 503;
    private static final String TEXT = "text/plain; charset=utf-8";

    /** Requests for one page that may wait for it. */
    private static final int WAITING = 16;

    private static final long IDLE_SECONDS = 60;

    private final PageServer server;
    private final ExecutorService collecting = thread("millrace-admin-metrics");
    private final ExecutorService checking = thread("millrace-admin-ready");
    private final CollectorRegistry metrics;
    private final SeriesLimits limits;
    private final Supplier<Readiness> readiness;

    /**
     * Opens the port.
     *
     * @param maxSeries the number of series that one metric may have
     * @throws IOException when the port cannot be opened
     */
    public AdminHttp(ListenConfig listen, CollectorRegistry metrics, int maxSeries, Supplier<Readiness> readiness)
            throws IOException {
        this.metrics = metrics;
        limits = new SeriesLimits(maxSeries);
        this.readiness = readiness;
        InetSocketAddress address = new InetSocketAddress(listen.adminHostOrHost(), listen.adminPort());
        try {
            server = PageServer.start("millrace-admin", address, this::page, PageServer.Limits.DEFAULT);
        } catch (IOException e) {
            throw new IOException(
                    "cannot listen on " + address.getHostString() + ":" + address.getPort() + " (listen.admin-port): "
                            + e.getMessage(),
                    e);
        }
    }

    /** The port that was opened. */
    public int port() {
        return server.port();
    }

    @Override
    public void close() {
        server.close();
        collecting.shutdownNow();
        checking.shutdownNow();
    }

    private static ExecutorService thread(String name) {
        ThreadPoolExecutor thread = new ThreadPoolExecutor(
                1, 1, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(WAITING), DaemonThreads.named(name));
        thread.allowCoreThreadTimeOut(true);
        return thread;
    }

    private CompletableFuture<Page> page(String path) {
        if (path.startsWith("/metrics")) {
            return on(collecting, this::metrics);
        }
        if (path.startsWith("/health/ready")) {
            return on(checking, () -> health(readiness.get(), "ready"));
        }
        return CompletableFuture.completedFuture(
                path.startsWith("/health/live")
                        ? health(Readiness.READY, "live")
                        : new Page(
                                NOT_FOUND,
                                TEXT,
                                "The available paths are /metrics, /health/live and /health/ready.\n"));
    }

    private static CompletableFuture<Page> on(ExecutorService thread, Supplier<Page> page) {
        try {
            return CompletableFuture.supplyAsync(page, thread);
        } catch (RejectedExecutionException full) {
            return CompletableFuture.completedFuture(
                    new Page(NOT_READY, TEXT, WAITING + " requests are already waiting for this page.\n"));
        }
    }

    private Page metrics() {
        return new Page(
                OK, TextFormat.CONTENT_TYPE_004, format(limits.apply(Collections.list(metrics.metricFamilySamples()))));
    }

    static String format(List<MetricFamilySamples> families) {
        StringWriter text = new StringWriter();
        try {
            TextFormat.write004(text, Collections.enumeration(families));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    private static Page health(Readiness state, String word) {
        String status = state.isReady() ? word : "not " + word;
        return new Page(state.isReady() ? OK : NOT_READY, "application/json", json(status, state));
    }

    private static String json(String status, Readiness state) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(text)) {
            json.writeStartObject();
            json.writeStringField("status", status);
            json.writeArrayFieldStart("reasons");
            for (String reason : state.reasons()) {
                json.writeString(reason);
            }
            json.writeEndArray();
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.append('\n').toString();
    }
}
