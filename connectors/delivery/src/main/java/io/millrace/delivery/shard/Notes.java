package io.millrace.delivery.shard;

import io.millrace.delivery.format.ObjectBytes;
import io.millrace.objectstore.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;

/**
 * Short texts about a delivery's table that must outlast its lost commits. They are hidden objects in the error output. Calls block.
 *
 * @param kind begins their names, with a dot
 */
record Notes(ObjectStore bucket, Target target, String stream, String kind) {

    private static final int MAX_BYTES = 1 << 20;

    /** Returns what stands for a text in a name. A catalog chooses a table's identity, so that is not put there as it is. */
    static String hash(String text) {
        return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).toString();
    }

    boolean exists(String suffix) {
        return bucket.exists(key(suffix));
    }

    /** Returns the text. */
    String write(String suffix, String text) {
        bucket.write(
                key(suffix),
                ObjectBytes.of(text.getBytes(StandardCharsets.UTF_8)),
                new ObjectStore.Traits(target.route().traits().bucketOwner(), ""));
        return text;
    }

    /** Without the permission to list, S3 denies reading a missing object. */
    Optional<String> read(String suffix) {
        return (exists(suffix) ? bucket.read(key(suffix)) : Optional.<InputStream>empty()).map(object -> {
            try (object) {
                return new String(object.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private String key(String suffix) {
        return target.errorFolder(stream) + kind + "-" + target.id() + suffix;
    }
}
