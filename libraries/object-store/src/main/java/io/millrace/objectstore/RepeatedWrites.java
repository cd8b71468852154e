package io.millrace.objectstore;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Optional;

/** Lets a write be repeated after a crash or a lost response, in a store that forbids replacing objects. */
final class RepeatedWrites {
    private static final int BUFFER_BYTES = 64 << 10;

    private RepeatedWrites() {}

    /** Runs a write. If the object is locked, the write has succeeded only if the object has exactly these contents. */
    static void run(ObjectStore store, String key, Content contents, Runnable write) {
        try {
            write.run();
        } catch (ObjectStoreException e) {
            if (e.problem() != Problem.LOCKED || !isStored(store, key, contents)) {
                throw e;
            }
        }
    }

    private static boolean isStored(ObjectStore store, String key, Content contents) {
        Optional<InputStream> found = store.read(key);
        if (found.isEmpty()) {
            return false;
        }
        try (InputStream stored = found.get();
                InputStream wanted = contents.open(0, contents.length())) {
            byte[] next;
            do {
                next = stored.readNBytes(BUFFER_BYTES);
                if (!Arrays.equals(next, wanted.readNBytes(BUFFER_BYTES))) {
                    return false;
                }
            } while (next.length > 0);
            return true;
        } catch (IOException e) {
            throw new ObjectStoreException("cannot compare the locked object " + key + ": " + e.getMessage(), e);
        }
    }
}
