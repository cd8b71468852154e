package io.millrace.workers;

import io.millrace.common.env.TimeSource;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.RegistryUnavailableException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The schema registry of one delivery or function. It remembers a failure as a stall until a request succeeds. Thread-safe. */
public final class WatchedRegistry implements Registry {

    /** A shard that waits keeps asking, so an older failure belongs to a shard that has moved away. */
    private static final Duration MAX_FAILURE_AGE = Duration.ofMinutes(2);

    private final Registry registry;
    private final TimeSource time;

    // Guarded by this.
    private @Nullable Stall stall;
    private long failedMillis;

    WatchedRegistry(Registry registry, TimeSource time) {
        this.registry = registry;
        this.time = time;
    }

    @Override
    public Optional<Entry> byId(int id) {
        return watched(() -> registry.byId(id));
    }

    @Override
    public Optional<Entry> byGuid(UUID guid) {
        return watched(() -> registry.byGuid(guid));
    }

    @Override
    public Optional<Entry> version(String subject, int version) {
        return watched(() -> registry.version(subject, version));
    }

    @Override
    public Optional<Entry> latest(String subject) {
        return watched(() -> registry.latest(subject));
    }

    @Override
    public boolean isVersion(String subject, int id) {
        return watched(() -> registry.isVersion(subject, id));
    }

    private <T> T watched(Supplier<T> request) {
        try {
            T response = request.get();
            synchronized (this) {
                stall = null;
            }
            return response;
        } catch (RegistryUnavailableException e) {
            failed(String.valueOf(e.getMessage()));
            throw e;
        }
    }

    private synchronized void failed(String reason) {
        stall = new Stall(Stall.Cause.REGISTRY, stall().map(Stall::sinceMillis).orElseGet(time::wallMillis), reason);
        failedMillis = time.wallMillis();
    }

    /** Returns why records wait for the registry, or empty if none does. */
    public synchronized Optional<Stall> stall() {
        return time.wallMillis() - failedMillis < MAX_FAILURE_AGE.toMillis()
                ? Optional.ofNullable(stall)
                : Optional.empty();
    }
}
