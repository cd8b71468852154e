package io.millrace.console;

import io.grpc.Channel;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.env.Environment;
import io.millrace.common.grpc.Channels;
import io.millrace.web.WebServer;
import java.io.IOException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The console of one server. Thread-safe. */
public final class Console implements AutoCloseable {

    private static final int THREADS = 8;
    private static final int WAITING = 64;
    private static final long IDLE_SECONDS = 60;

    private final WebServer web;
    private final Samples samples;
    private final ThreadPoolExecutor executor;

    private Console(WebServer web, Samples samples, ThreadPoolExecutor executor) {
        this.web = web;
        this.samples = samples;
        this.executor = executor;
    }

    /**
     * Listens when it returns.
     *
     * @param services the public API; it believes whose calls they are ({@link Callers#callFor}), and asks policies
     * @param nodes channels to the nodes, which report their counters and the sizes of shards
     * @throws IOException when the port cannot be opened
     */
    public static Console start(
            ConsoleSettings settings, Channel services, Channels nodes, Guard guard, Environment environment)
            throws IOException {
        ThreadPoolExecutor executor = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(WAITING),
                DaemonThreads.numbered("millrace-console-"));
        executor.allowCoreThreadTimeOut(true);
        Viewer server = Viewer.of(Callers.AS_SERVER, services, guard);
        Samples samples = new Samples(server, nodes, environment, executor);
        Site site = new Site(settings, services, guard, environment, executor, server, samples);
        try {
            WebServer web = WebServer.start(
                    "millrace-console-http",
                    settings.address(),
                    settings.keys(),
                    site::answer,
                    WebServer.Limits.DEFAULT.withIdleTimeout(settings.idleTimeout()));
            return new Console(web, samples, executor);
        } catch (IOException e) {
            samples.close();
            executor.shutdownNow();
            throw e;
        }
    }

    /** The port that was opened. */
    public int port() {
        return web.port();
    }

    @Override
    public void close() {
        samples.close();
        web.close();
        executor.shutdownNow();
    }
}
