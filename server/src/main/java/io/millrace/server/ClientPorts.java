package io.millrace.server;

import io.millrace.common.env.DaemonThreads;
import io.millrace.raft.FatalHandler;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Closes the ports of clients before a server with a hanging disk halts. The kernel keeps such a process and its sockets
 * until the disk responds, and clients would wait for their timeouts instead of turning to another server. Thread-safe.
 */
final class ClientPorts implements FatalHandler {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(3);

    private final FatalHandler process;
    private final List<Runnable> ports = new CopyOnWriteArrayList<>();

    ClientPorts(FatalHandler process) {
        this.process = process;
    }

    /** Registers the action that closes a port, and returns it. */
    Runnable add(Runnable close) {
        ports.add(close);
        return close;
    }

    @Override
    public void fatal(String message, @Nullable Throwable cause) {
        process.fatal(message, cause);
    }

    @Override
    public void hung(String message) {
        // Each port has its own thread, because any of them may hang too.
        ExecutorService threads = Executors.newCachedThreadPool(DaemonThreads.named("millrace-disconnect"));
        try {
            ports.forEach(threads::execute);
            threads.shutdown();
            threads.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            process.fatal(message, null);
        }
    }
}
