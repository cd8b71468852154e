package io.millrace.testkit;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** The objects of one bucket of a {@link StrictStore}, with their versions and locks. The store's monitor guards it. */
final class StrictBucket {
    /** A version of an object, or a delete marker. IDs rise with time. */
    static final class Item {
        final String key;
        final long id;
        final byte[] bytes;
        final Instant written;
        final boolean isMarker;
        Instant lockedUntil = Instant.EPOCH;
        String lockMode = "";
        boolean isCurrent = true;

        Item(String key, long id, byte[] bytes, Instant written, boolean isMarker) {
            this.key = key;
            this.id = id;
            this.bytes = bytes;
            this.written = written;
            this.isMarker = isMarker;
        }

        boolean isVisible() {
            return isCurrent && !isMarker;
        }
    }

    /** The versions of each key, oldest first. */
    private final NavigableMap<String, List<Item>> keys = new TreeMap<>();

    boolean hasVersioning;

    /** The retention period of new objects. */
    Duration retention = Duration.ZERO;

    /** Their mode of Object Lock. */
    String lockMode = "COMPLIANCE";

    private long lastId = 1000;

    List<Item> below(String prefix) {
        return keys.subMap(prefix, prefix + Character.MAX_VALUE).values().stream()
                .flatMap(List::stream)
                .toList();
    }

    List<Item> of(String key) {
        return keys.getOrDefault(key, List.of());
    }

    /** Returns the visible object if the ID is empty, and otherwise that version. */
    Optional<Item> find(String key, String id) {
        return of(key).stream()
                .filter(item -> id.isEmpty() ? item.isVisible() : id.equals(String.valueOf(item.id)))
                .findFirst();
    }

    Item add(String key, byte[] bytes, Instant now, boolean isMarker) {
        retire(key);
        Item item = new Item(key, ++lastId, bytes, now, isMarker);
        if (!isMarker && !retention.isZero()) {
            item.lockedUntil = now.plus(retention);
            item.lockMode = lockMode;
        }
        keys.computeIfAbsent(key, none -> new ArrayList<>()).add(item);
        return item;
    }

    /** Ends the current version. */
    void retire(String key) {
        if (hasVersioning) {
            of(key).forEach(item -> item.isCurrent = false);
        } else {
            keys.remove(key);
        }
    }

    /** @param revealsOlder whether the newest remaining version becomes current, as in Amazon S3 */
    void destroy(Item item, boolean revealsOlder) {
        List<Item> versions = of(item.key);
        versions.remove(item);
        if (revealsOlder && !versions.isEmpty()) {
            versions.get(versions.size() - 1).isCurrent = true;
        }
    }
}
