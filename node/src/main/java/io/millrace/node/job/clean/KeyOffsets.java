package io.millrace.node.job.clean;

import io.millrace.common.env.RandomSource;
import java.nio.ByteBuffer;

/** Maps keys to their last offsets in a fixed amount of memory. It stores a {@link KeyDigest} instead of a key. Not thread-safe. */
final class KeyOffsets {

    /** The result for a key that is not in the map. */
    static final long ABSENT = -1;

    /** A slot has both halves of the hash, and the offset plus one. */
    private static final int SLOT = 3;

    private static final double MAX_LOAD = 0.85;

    private final KeyDigest digest;
    private final long[] table;
    private final int slots;
    private final int maxKeys;
    private int keys;

    /** Creates a map that has room for a number of keys, or else for as many as fit a number of bytes. */
    KeyOffsets(long wantedKeys, long maxBytes, RandomSource random) {
        slots = (int)
                Math.max(2, Math.min((double) wantedKeys / MAX_LOAD + 2, (double) maxBytes / (SLOT * Long.BYTES)));
        maxKeys = (int) (slots * MAX_LOAD);
        table = new long[slots * SLOT];
        byte[] salt = new byte[16];
        random.nextBytes(salt);
        digest = new KeyDigest(salt);
    }

    /** Stores the offset of a key. Returns false, and changes nothing, if the key is new and the map is full. */
    boolean put(ByteBuffer key, long offset) {
        int at = find(key);
        if (table[at + 2] == 0) {
            if (keys == maxKeys) {
                return false;
            }
            keys++;
            table[at] = digest.high();
            table[at + 1] = digest.low();
        }
        table[at + 2] = Math.max(table[at + 2], offset + 1);
        return true;
    }

    /** Returns the highest offset of a key, or {@link #ABSENT}. */
    long get(ByteBuffer key) {
        return keys == 0 ? ABSENT : table[find(key) + 2] - 1;
    }

    /** Like {@link #get(ByteBuffer)}, for a key that was hashed with this map's {@link #salt}. */
    long get(long high, long low) {
        return table[find(high, low) + 2] - 1;
    }

    int size() {
        return keys;
    }

    byte[] salt() {
        return digest.salt();
    }

    private int find(ByteBuffer key) {
        digest.hash(key);
        return find(digest.high(), digest.low());
    }

    /** Returns the position of the key's slot, or of the free one that it would take. */
    private int find(long high, long low) {
        int at = Math.floorMod(high, slots) * SLOT;
        while (table[at + 2] != 0 && (table[at] != high || table[at + 1] != low)) {
            at = at + SLOT == table.length ? 0 : at + SLOT;
        }
        return at;
    }
}
