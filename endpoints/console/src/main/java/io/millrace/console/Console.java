package io.millrace.console;

import io.grpc.Channel;
import io.millrace.common.auth.Callers;
import io.millrace.common.concurrent.FairQueue;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.concurrent.StallWatch;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.env.Environment;
import io.millrace.common.grpc.Channels;
import io.millrace.common.limits.Pressure;
import io.millrace.web.WebServer;
import java.io.IOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** The console of one server. Thread-safe. */
public final class Console implements AutoCloseable {

    private static final FairQueue.Size REQUESTS =
            new FairQueue.Size(8, 144, "the console is handling too many requests; try again");

    private final WebServer web;
    private final Samples samples;
    private final ExecutorService executor;

    private Console(WebServer web, Samples samples, ExecutorService executor) {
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
            ConsoleSettings settings,
            Channel services,
            Channels nodes,
            Guard guard,
            Environment environment,
            Pressures pressures)
            throws IOException {
        // The queue's slots, and the one renewal of the samples, limit the number of threads.
        ExecutorService executor = Executors.newCachedThreadPool(DaemonThreads.numbered("millrace-console-"));
        FairQueue requests =
                new FairQueue(REQUESTS, executor, environment.time(), () -> pressures.note(Pressure.CONSOLE));
        Viewer server = Viewer.of(Callers.AS_SERVER, services, guard);
        Samples samples = new Samples(server, nodes, environment, executor);
        Site site = new Site(settings, services, guard, environment, requests, server, samples);
        try {
            WebServer web = WebServer.start(
                    "millrace-console-http",
                    settings.address(),
                    settings.keys(),
                    site::answer,
                    WebServer.Limits.DEFAULT.withIdleTimeout(settings.idleTimeout()),
                    new StallWatch(environment, pressures));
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
