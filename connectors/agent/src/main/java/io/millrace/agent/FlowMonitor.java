package io.millrace.agent;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.agent.config.Route;
import io.millrace.agent.flow.FlowStats;
import io.millrace.agent.flow.Stall;
import io.millrace.agent.path.FileNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the stalls of one flow in the log, and in a file beside the journal for {@code agent status}. It does not run on
 * the flow's thread, so it also reports a flow that is blocked. Thread-safe.
 */
final class FlowMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(FlowMonitor.class);
    private static final ObjectMapper JSON =
            new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

    private static final long REMINDER_MILLIS = 60_000;
    private static final long HEARTBEAT_MILLIS = 10_000;

    private final Route route;
    private final FlowStats stats;
    private final Path file;
    private List<Stall> reported = List.of();
    private String summary = "";
    private long loggedMillis;
    private long writtenMillis;
    private boolean isClosed;

    /** The content of the status file. */
    record Status(long writtenMillis, List<Stall> stalls, String summary) {}

    FlowMonitor(Route route, FlowStats stats, Path journal) {
        this.route = route;
        this.stats = stats;
        file = statusFile(journal);
    }

    private static Path statusFile(Path journal) {
        return journal.resolveSibling(FileNames.name(journal) + ".status");
    }

    /** Returns what a running agent has reported, or nothing if no agent is running the flow. */
    static Optional<Status> read(Path journal, long nowMillis) {
        try {
            Status status = JSON.readValue(Files.readAllBytes(statusFile(journal)), Status.class);
            return nowMillis - status.writtenMillis() > 3 * HEARTBEAT_MILLIS ? Optional.empty() : Optional.of(status);
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Called about once a second. */
    synchronized void check(long nowMillis) {
        if (isClosed) {
            return;
        }
        List<Stall> stalls = stats.stalls(nowMillis);
        boolean isNew = !causes(stalls).equals(causes(reported));
        if (isNew || nowMillis - loggedMillis >= REMINDER_MILLIS) {
            loggedMillis = nowMillis;
            stalls.forEach(stall -> LOG.warn("{} to {} is {}", route.source(), route.stream(), stall.describe()));
            if (isNew && stalls.isEmpty()) {
                LOG.info("{} to {} is no longer stalled", route.source(), route.stream());
            }
        }
        String current = stats.summary();
        if (!stalls.equals(reported)
                || !current.equals(summary)
                || Math.abs(nowMillis - writtenMillis) >= HEARTBEAT_MILLIS) {
            write(new Status(nowMillis, stalls, current));
        }
        reported = stalls;
        summary = current;
    }

    private static List<Stall.Cause> causes(List<Stall> stalls) {
        return stalls.stream().map(Stall::cause).toList();
    }

    private void write(Status status) {
        writtenMillis = status.writtenMillis();
        Path fresh = file.resolveSibling(FileNames.name(file) + ".new");
        try {
            Files.write(fresh, JSON.writeValueAsBytes(status));
            Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            LOG.warn("{} cannot be written, so 'agent status' is out of date: {}", file, e.toString());
        }
    }

    synchronized void close() {
        isClosed = true;
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.debug("{} cannot be deleted", file, e); // it expires
        }
    }
}
