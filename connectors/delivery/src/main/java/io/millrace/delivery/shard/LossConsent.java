package io.millrace.delivery.shard;

import io.millrace.delivery.format.ObjectBytes;
import io.millrace.objectstore.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Tells whether a delivery was resumed or updated after it had reported a loss, which is how users accept one. The definition does
 * not show that, so objects in the error output do: {@code .missing-ID} changes with each resumption, and each loss has a copy of it
 * from the time of its first report. A delivery that has never lost anything has none. Calls block.
 */
public record LossConsent(ObjectStore bucket, Target target, String stream) {

    private static final int MAX_BYTES = 100;

    /** Accepts the losses that have been reported so far. */
    public void give(long salt) {
        if (target.keepsPositions() && bucket.exists(key(""))) {
            write("", Long.toString(salt));
        }
    }

    /** Returns whether a loss is accepted. If it is not, the caller must report it. */
    boolean covers(String loss) {
        String current = read("").orElseGet(() -> write("", "0"));
        return !read("-" + loss).orElseGet(() -> write("-" + loss, current)).equals(current);
    }

    private String key(String suffix) {
        return target.errorFolder(stream) + ".missing-" + target.id() + suffix;
    }

    private String write(String suffix, String text) {
        bucket.write(
                key(suffix),
                ObjectBytes.of(text.getBytes(StandardCharsets.UTF_8)),
                new ObjectStore.Traits(target.route().traits().bucketOwner(), ""));
        return text;
    }

    /** Without the permission to list, S3 denies reading a missing object. */
    private Optional<String> read(String suffix) {
        return (bucket.exists(key(suffix)) ? bucket.read(key(suffix)) : Optional.<InputStream>empty()).map(object -> {
            try (object) {
                return new String(object.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }
}
