package io.millrace.objectstore;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Lets a write or a copy be repeated after a crash or a lost response, although the store rejects the repetition. */
final class RepeatedWrites {
    private static final int BUFFER_BYTES = 64 << 10;

    private RepeatedWrites() {}

    @FunctionalInterface
    private interface Source {
        Optional<InputStream> open() throws IOException;
    }

    /** Runs a write. If the object is locked or its upload is gone, the write has succeeded only if the object has exactly these contents. */
    static void run(ObjectStore store, String key, Content contents, Runnable write) {
        try {
            write.run();
        } catch (ObjectStoreException e) {
            requireStored(store, key, () -> Optional.of(contents.open(0, contents.length())), e);
        }
    }

    /** The same for {@link ObjectStore#copy}. */
    static boolean copy(ObjectStore store, String source, String key, BooleanSupplier copy) {
        try {
            return copy.getAsBoolean();
        } catch (ObjectStoreException e) {
            requireStored(store, key, () -> store.read(source), e);
            return true;
        }
    }

    private static void requireStored(ObjectStore store, String key, Source wanted, ObjectStoreException failure) {
        if (failure.problem() != Problem.LOCKED && !S3Failures.isUploadGone(failure.getCause())) {
            throw failure;
        }
        try {
            if (isStored(store, key, wanted)) {
                return;
            }
        } catch (ObjectStoreException e) {
            if (failure.problem() == Problem.LOCKED) {
                throw e;
            }
            // A writer that may not read can still upload the object again.
            failure.addSuppressed(e);
        }
        throw failure;
    }

    private static boolean isStored(ObjectStore store, String key, Source source) {
        try (InputStream stored = store.read(key).orElse(null);
                InputStream wanted = source.open().orElse(null)) {
            if (stored == null || wanted == null) {
                return false;
            }
            byte[] next;
            do {
                next = stored.readNBytes(BUFFER_BYTES);
                if (!Arrays.equals(next, wanted.readNBytes(BUFFER_BYTES))) {
                    return false;
                }
            } while (next.length > 0);
            return true;
        } catch (IOException e) {
            throw new ObjectStoreException("cannot compare the stored object " + key + ": " + e.getMessage(), e);
        }
    }
}
