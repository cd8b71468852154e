package io.millrace.node.job.clean;

import io.millrace.common.env.RandomSource;
import io.millrace.common.hash.MessageDigests;
import java.nio.ByteBuffer;
import java.security.DigestException;
import java.security.MessageDigest;

/**
 * Maps keys to their last offsets in a fixed amount of memory. It stores 16 bytes of a salted SHA-256 instead of a key, because
 * users choose keys, and a collision would delete a record. Not thread-safe.
 */
final class KeyOffsets {

    /** The result for a key that is not in the map. */
    static final long ABSENT = -1;

    /** A slot has both halves of the hash, and the offset plus one. */
    private static final int SLOT = 3;

    private static final double MAX_LOAD = 0.85;

    private final MessageDigest sha = MessageDigests.sha256();
    private final ByteBuffer hash = ByteBuffer.allocate(32);
    private final byte[] salt = new byte[16];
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
        random.nextBytes(salt);
    }

    /** Stores the offset of a key. Returns false, and changes nothing, if the key is new and the map is full. */
    boolean put(ByteBuffer key, long offset) {
        int at = find(key);
        if (table[at + 2] == 0) {
            if (keys == maxKeys) {
                return false;
            }
            keys++;
            table[at] = hash.getLong(0);
            table[at + 1] = hash.getLong(Long.BYTES);
        }
        table[at + 2] = Math.max(table[at + 2], offset + 1);
        return true;
    }

    /** Returns the highest offset of a key, or {@link #ABSENT}. */
    long get(ByteBuffer key) {
        return keys == 0 ? ABSENT : table[find(key) + 2] - 1;
    }

    /** Returns the position of the key's slot, or of the free one that it would take. */
    private int find(ByteBuffer key) {
        sha.update(salt);
        sha.update(key.duplicate());
        try {
            sha.digest(hash.array(), 0, hash.capacity());
        } catch (DigestException e) {
            throw new IllegalStateException("SHA-256 has 32 bytes.", e);
        }
        long high = hash.getLong(0);
        long low = hash.getLong(Long.BYTES);
        int at = Math.floorMod(high, slots) * SLOT;
        while (table[at + 2] != 0 && (table[at] != high || table[at + 1] != low)) {
            at = at + SLOT == table.length ? 0 : at + SLOT;
        }
        return at;
    }
}
