package io.millrace.delivery.shard;

import io.millrace.common.env.Environment;
import io.millrace.common.error.MillraceException;
import io.millrace.delivery.sink.ServerMarks;
import io.millrace.workers.Stall;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that the servers of a delivery share its directories. Otherwise its files would be scattered over their disks, and no
 * server would find what another has begun. The ID of each worker names its server, whose mark all others must see. A server that
 * has long been without one is remembered after it has left, so that its shards do not continue on another disk. Thread-safe.
 */
final class SharingCheck {

    private static final Logger LOG = LoggerFactory.getLogger(SharingCheck.class);
    private static final char END_OF_SERVER = '#';
    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final Duration INTERVAL_IN_DOUBT = Duration.ofSeconds(1);

    /** Longer than a server takes to leave its mark, and than a dead one stays in the group. */
    private static final Duration GRACE = Duration.ofSeconds(15);

    private final String server;
    private final List<ServerMarks> directories;
    private final Supplier<List<String>> workers;
    private final Environment environment;
    private final Executor threads;

    // Used by one check at a time.
    private final Map<String, Stall> missing = new TreeMap<>();
    private final Set<String> overdue = new HashSet<>();

    private volatile boolean allowsWrites;
    private volatile Optional<Stall> stall = Optional.empty();
    private volatile Optional<Stall> unknown = Optional.empty();
    private volatile boolean closed;

    /** @param workers returns the IDs of the workers in the delivery's group */
    SharingCheck(
            String server,
            List<ServerMarks> directories,
            Supplier<List<String>> workers,
            Environment environment,
            Executor threads) {
        this.server = server;
        this.directories = directories;
        this.workers = workers;
        this.environment = environment;
        this.threads = threads;
        allowsWrites = directories.isEmpty();
    }

    /** Returns a new ID for this server's worker. Those of earlier versions, which leave no marks, have another form. */
    String newWorkerId() {
        return server
                + END_OF_SERVER
                + Long.toHexString(environment.random("delivery-workers").nextLong());
    }

    /** Begins to check, once the worker has joined. */
    void start() {
        if (!directories.isEmpty()) {
            threads.execute(this::run);
        }
    }

    boolean allowsWrites() {
        return allowsWrites;
    }

    Optional<Stall> stall() {
        return stall.or(() -> unknown.filter(_ -> !allowsWrites));
    }

    void close() {
        closed = true;
    }

    private void run() {
        try {
            check();
            allowsWrites = missing.isEmpty();
            unknown = Optional.empty();
        } catch (MillraceException e) {
            unknown = Optional.of(new Stall(
                    Stall.Cause.CHECKPOINT,
                    unknown.map(Stall::sinceMillis).orElseGet(environment.time()::wallMillis),
                    "the delivery's group cannot be described, so it is not known whether its servers share the"
                            + " directory " + directories.getFirst().directory() + ": " + e.getMessage()));
        } catch (IOException | RuntimeException e) {
            LOG.debug("The marks in {} cannot be used", directories, e);
            unknown = Optional.empty();
            allowsWrites = overdue.isEmpty(); // A write reports what is wrong with the directory.
        }
        var unused = environment.timers().after(allowsWrites ? INTERVAL : INTERVAL_IN_DOUBT, () -> {
            if (!closed) {
                threads.execute(this::run);
            }
        });
    }

    private void check() throws IOException {
        Set<String> members = workers.get().stream()
                .filter(id -> id.indexOf(END_OF_SERVER) > 0)
                .map(id -> id.substring(0, id.lastIndexOf(END_OF_SERVER)))
                .collect(Collectors.toCollection(HashSet::new));
        members.addAll(overdue);
        long now = environment.time().wallMillis();
        Map<String, Stall> found = new TreeMap<>();
        for (ServerMarks directory : directories) {
            Set<String> signed = directory.sign(server);
            members.stream()
                    .filter(other -> !signed.contains(other))
                    .forEach(other -> found.put(other, missing.getOrDefault(other, unshared(directory, other, now))));
        }
        missing.clear();
        missing.putAll(found);
        overdue.clear();
        found.forEach((other, since) -> {
            if (now - since.sinceMillis() >= GRACE.toMillis()) {
                overdue.add(other);
            }
        });
        stall = Stall.first(found.entrySet().stream()
                .filter(it -> overdue.contains(it.getKey()))
                .map(Map.Entry::getValue));
    }

    private static Stall unshared(ServerMarks directory, String other, long now) {
        return new Stall(
                Stall.Cause.DESTINATION,
                now,
                "the directory " + directory.directory() + " is not shared with the server " + other
                        + ", or that server cannot write to it; mount one file system there on all servers, map the"
                        + " bucket to an object store in delivery.places, or give only one server the role delivery;"
                        + " if that server is gone, pause and resume the delivery");
    }
}
