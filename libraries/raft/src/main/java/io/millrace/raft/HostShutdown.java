package io.millrace.raft;

import io.millrace.common.id.NodeId;
import io.millrace.raft.log.LogFiles;
import io.millrace.raft.monitor.LogKeeper;
import io.millrace.raft.replica.HostedGroup;
import io.millrace.raft.transport.RatisServer;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Closes the logs and state machines of a host in the right order. The host's lock must be held. */
final class HostShutdown {

    private static final Logger LOG = LoggerFactory.getLogger(HostShutdown.class);
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(20);

    private final NodeId self;
    private final Collection<HostedGroup<?>> groups;
    private final RatisServer server;
    private final LogKeeper keeper;

    /** @param groups a live view of the host's groups */
    HostShutdown(NodeId self, Collection<HostedGroup<?>> groups, RatisServer server, LogKeeper keeper) {
        this.self = self;
        this.groups = groups;
        this.server = server;
        this.keeper = keeper;
    }

    /** Makes the state of each group durable. */
    void flush() {
        groups.forEach(this::flushQuietly);
    }

    /**
     * @param started whether the Raft server runs
     * @param givesLogs whether each state receives its log's files, after the log is closed and before the state is
     */
    void close(boolean started, boolean givesLogs) {
        groups.forEach(hosted -> hosted.handle().closed());
        if (started && closeServer() && givesLogs) {
            groups.forEach(HostShutdown::giveLogQuietly);
        }
        groups.forEach(hosted -> hosted.committed().close());
        groups.forEach(hosted -> hosted.machine().closeState());
    }

    /** A failure is harmless, because the log contains everything that is not durable. */
    private void flushQuietly(HostedGroup<?> hosted) {
        try {
            keeper.flush(hosted);
        } catch (RuntimeException e) {
            LOG.warn("{}: not flushed at shutdown", hosted.group(), e);
        }
    }

    /**
     * The state also receives the open log file, so that it is complete without the log. While the log runs, that file may be closed
     * or truncated.
     */
    private static void giveLogQuietly(HostedGroup<?> hosted) {
        try {
            hosted.machine()
                    .keptFiles()
                    .giveAll(
                            LogFiles.list(hosted.progress().directory()),
                            hosted.machine().applied().index());
        } catch (IOException | RuntimeException e) {
            LOG.warn("{}: its records are incomplete without its log", hosted.group(), e);
        }
    }

    /** Ratis waits up to a day for its threads. Returns false if this method gave up waiting earlier. */
    private boolean closeServer() {
        CountDownLatch closed = new CountDownLatch(1);
        Thread closer = new Thread(
                () -> {
                    server.stop();
                    closed.countDown();
                },
                "raft-close-" + self);
        closer.setDaemon(true);
        closer.start();
        try {
            if (closed.await(CLOSE_LIMIT.toSeconds(), TimeUnit.SECONDS)) {
                return true;
            }
            LOG.warn("Raft did not close within {} s; continuing without it", CLOSE_LIMIT.toSeconds());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return false;
    }
}
