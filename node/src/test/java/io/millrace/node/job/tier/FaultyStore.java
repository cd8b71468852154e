package io.millrace.node.job.tier;

import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** A store in memory whose requests fail, stall, lose their response or store wrong bytes when a test says so. */
final class FaultyStore implements ObjectStore {
    enum Fault {
        NONE,
        FAIL,
        /** The request fails now, and takes effect at {@link #finishStalled}. */
        STALL,
        LOSE_RESPONSE,
        /** A write succeeds with a wrong byte. */
        CORRUPT
    }

    final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
    final AtomicInteger reads = new AtomicInteger();
    Supplier<Fault> faults = () -> Fault.NONE;
    /** Runs before and after each write and deletion, and before each read. */
    Runnable between = () -> {};

    /** Selects the keys whose writes stall, whatever {@link #faults} says. */
    Predicate<String> stallsWrites = key -> false;

    boolean hidesFailedDeletions;

    /** Whether the bucket has versioning, and its versions cannot be deleted. */
    boolean locksVersions;

    private final List<Runnable> stalled = new ArrayList<>();

    void finishStalled() {
        stalled.forEach(Runnable::run);
        stalled.clear();
    }

    @Override
    public void write(String key, Content contents, Traits traits) {
        between.run();
        byte[] bytes;
        try (InputStream in = contents.open(0, contents.length())) {
            bytes = in.readAllBytes();
        } catch (IOException e) {
            throw new ObjectStoreException("cannot read the content", e);
        }
        Fault fault = stallsWrites.test(key) ? Fault.STALL : faults.get();
        if (fault == Fault.CORRUPT && bytes.length > 0) {
            bytes[bytes.length / 3] ^= 1;
        }
        change(fault, () -> objects.put(key, bytes));
    }

    @Override
    public void delete(String key) {
        between.run();
        Fault fault = faults.get();
        if (!hidesFailedDeletions || fault != Fault.FAIL) {
            change(fault, () -> objects.remove(key));
        }
    }

    private void change(Fault fault, Runnable effect) {
        if (fault == Fault.STALL) {
            stalled.add(effect);
        } else if (fault != Fault.FAIL) {
            effect.run();
        }
        between.run();
        if (fault != Fault.NONE && fault != Fault.CORRUPT) {
            throw new ObjectStoreException("the store did not respond");
        }
    }

    @Override
    public Optional<InputStream> read(String key, long offset, long length) {
        between.run();
        reads.incrementAndGet();
        change(faults.get(), () -> {});
        return Optional.ofNullable(objects.get(key))
                .map(bytes -> new ByteArrayInputStream(
                        bytes, (int) Math.min(offset, bytes.length), (int) Math.min(length, bytes.length)));
    }

    @Override
    public boolean exists(String key) {
        change(faults.get(), () -> {});
        return objects.containsKey(key);
    }

    @Override
    public Optional<String> deleteOldVersions(String prefix, String position) {
        if (locksVersions) {
            throw new ObjectStoreException("the versions are locked");
        }
        return Optional.empty();
    }

    @Override
    public boolean mayKeepVersions() {
        return locksVersions;
    }

    @Override
    public void discardInterrupted(String key) {}

    @Override
    public boolean copy(String source, String key) {
        throw new UnsupportedOperationException();
    }

    @Override
    public List<Entry> entries(String prefix, String after, int max) {
        change(faults.get(), () -> {});
        return objects.tailMap(after, false).entrySet().stream()
                .filter(it -> it.getKey().startsWith(prefix))
                .limit(max)
                .map(it -> new Entry(it.getKey(), it.getValue().length))
                .toList();
    }

    @Override
    public List<String> folders(String prefix) {
        return list(prefix, "", UNLIMITED).stream()
                .map(key -> key.substring(prefix.length(), key.indexOf('/', prefix.length())))
                .distinct()
                .toList();
    }
}
