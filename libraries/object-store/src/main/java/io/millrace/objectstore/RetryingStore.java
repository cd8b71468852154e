package io.millrace.objectstore;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Repeats the calls of a long command while the store is busy or unreachable, for up to ten minutes each. A store that has never
 * responded is not waited for, because its address is probably wrong. Downloads continue where they broke off, so their objects must not
 * change. As thread-safe as its store and its waiter.
 */
public final class RetryingStore implements ObjectStore {
    private static final Duration LIMIT = Duration.ofMinutes(10);
    private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
    private static final Duration MAX_PAUSE = Duration.ofSeconds(30);

    private final ObjectStore store;
    private final Waiter waiter;
    private volatile boolean hasResponded;

    /** Set until the next success, so that a command that has failed does not wait again while it cleans up. */
    private volatile boolean hasGivenUp;

    /** Lets time pass between two attempts. */
    public interface Waiter {
        /** Returns the time of a monotonic clock. */
        long nanos();

        /** Blocks for a time, because of a failure. */
        void pause(Duration time, String failure);
    }

    public RetryingStore(ObjectStore store, Waiter waiter) {
        this.store = store;
        this.waiter = waiter;
    }

    /** The failures since the last progress. */
    private final class Outage {
        private final long beganNanos = waiter.nanos();
        private Duration pause = FIRST_PAUSE;

        /** Returns when the call may be repeated, or throws. */
        void await(ObjectStoreException e) {
            hasResponded |= e.problem() != Problem.NO_RESPONSE;
            if (!hasResponded || hasGivenUp || (e.problem() != Problem.BUSY && e.problem() != Problem.NO_RESPONSE)) {
                throw e;
            }
            if (waiter.nanos() - beganNanos >= LIMIT.toNanos()) {
                hasGivenUp = true;
                throw new ObjectStoreException(
                        e.problem(),
                        "the store has failed for " + LIMIT.toMinutes() + " minutes: " + e.getMessage(),
                        e);
            }
            waiter.pause(pause, String.valueOf(e.getMessage()));
            pause = Collections.min(List.of(pause.multipliedBy(2), MAX_PAUSE));
        }
    }

    private <T> T call(Supplier<T> call) {
        Outage outage = null;
        while (true) {
            try {
                T result = call.get();
                hasResponded = true;
                hasGivenUp = false;
                return result;
            } catch (ObjectStoreException e) {
                outage = outage == null ? new Outage() : outage;
                outage.await(e);
            }
        }
    }

    private void run(Runnable call) {
        var unused = call(() -> {
            call.run();
            return true;
        });
    }

    @FunctionalInterface
    private interface Range {
        Optional<InputStream> open(long offset, long length);
    }

    private Optional<InputStream> download(String key, Range range, long offset, long length) {
        return call(() -> range.open(offset, length)).map(first -> new Download(key, range, first, offset, length));
    }

    private final class Download extends InputStream {
        private final String key;
        private final Range range;
        private InputStream current;
        private long offset;
        private long remaining;

        Download(String key, Range range, InputStream first, long offset, long length) {
            this.key = key;
            this.range = range;
            this.offset = offset;
            current = first;
            remaining = length;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] buffer, int from, int length) throws IOException {
            Outage outage = null;
            while (remaining > 0) {
                try {
                    int read = readOnce(buffer, from, length);
                    offset += Math.max(0, read);
                    remaining -= Math.max(0, read);
                    return read;
                } catch (ObjectStoreException e) {
                    outage = outage == null ? new Outage() : outage;
                    outage.await(e);
                    reopen();
                }
            }
            return -1;
        }

        private int readOnce(byte[] buffer, int from, int length) {
            try {
                return current.read(buffer, from, length);
            } catch (IOException e) {
                throw new ObjectStoreException(Problem.NO_RESPONSE, "the download of " + key + " broke off: " + e, e);
            }
        }

        private void reopen() {
            try {
                current.close();
            } catch (IOException broken) {
                // That is why it is replaced.
            }
            current = call(() -> range.open(offset, remaining))
                    .orElseThrow(
                            () -> new ObjectStoreException("the object " + key + " was deleted while it was read"));
        }

        @Override
        public void close() throws IOException {
            current.close();
        }
    }

    @Override
    public Optional<InputStream> read(String key, long offset, long length) {
        return download(key, (from, count) -> store.read(key, from, count), offset, length);
    }

    @Override
    public Optional<InputStream> readVersion(Version version, long offset, long length) {
        return download(version.key(), (from, count) -> store.readVersion(version, from, count), offset, length);
    }

    @Override
    public void write(String key, Content contents, Traits traits) {
        run(() -> store.write(key, contents, traits));
    }

    @Override
    public boolean copy(String source, String key) {
        return call(() -> store.copy(source, key));
    }

    @Override
    public boolean exists(String key) {
        return call(() -> store.exists(key));
    }

    @Override
    public List<Entry> entries(String prefix, String after, int max) {
        return call(() -> store.entries(prefix, after, max));
    }

    @Override
    public List<String> folders(String prefix) {
        return call(() -> store.folders(prefix));
    }

    @Override
    public void delete(String key) {
        run(() -> store.delete(key));
    }

    @Override
    public VersionPage versions(String prefix, String position) {
        return call(() -> store.versions(prefix, position));
    }

    @Override
    public void deleteVersion(Version version) {
        run(() -> store.deleteVersion(version));
    }

    @Override
    public Optional<String> deleteOldVersions(String prefix, String position) {
        return call(() -> store.deleteOldVersions(prefix, position));
    }

    @Override
    public VersionSearch findOldVersions(String prefix, String position) {
        return call(() -> store.findOldVersions(prefix, position));
    }

    @Override
    public boolean mayKeepVersions() {
        return call(() -> store.mayKeepVersions());
    }

    @Override
    public Optional<Lock> lock(String key) {
        return call(() -> store.lock(key));
    }

    @Override
    public void extendLock(String key, Lock lock) {
        run(() -> store.extendLock(key, lock));
    }

    @Override
    public void deleteEmptyFolders(String prefix) {
        run(() -> store.deleteEmptyFolders(prefix));
    }

    @Override
    public void discardInterrupted(String key) {
        store.discardInterrupted(key);
    }

    @Override
    public String identity(String key) {
        return store.identity(key);
    }

    @Override
    public boolean mayBeBlocked(String key) {
        return store.mayBeBlocked(key);
    }
}
