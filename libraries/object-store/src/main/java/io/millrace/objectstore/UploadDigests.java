package io.millrace.objectstore;

import io.millrace.common.hash.MessageDigests;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.HexFormat;

/**
 * Computes the MD5 of each part of an upload, which is the only checksum that all stores verify. The same pass compares the content
 * with its known SHA-256, so that a file that was damaged on the local disk does not become an object. Not thread-safe.
 */
final class UploadDigests {

    private final String key;
    private final Content contents;
    private final MessageDigest whole = MessageDigests.sha256();
    private long position;

    UploadDigests(String key, Content contents) {
        this.key = key;
        this.contents = contents;
    }

    /**
     * Returns the MD5 of the next bytes.
     *
     * @throws ObjectStoreException if the content cannot be read, or if these are its last bytes and it is not what it should be
     */
    byte[] next(long count) {
        MessageDigest part = MessageDigests.md5();
        try (InputStream in = new DigestInputStream(contents.open(position, count), part)) {
            (contents.sha256().isPresent() ? new DigestInputStream(in, whole) : in)
                    .transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            throw unreadable(key, e);
        }
        position += count;
        if (position == contents.length()) {
            contents.sha256().ifPresent(this::compare);
        }
        return part.digest();
    }

    private void compare(String expected) {
        String actual = HexFormat.of().formatHex(whole.digest());
        if (!actual.equals(expected)) {
            throw new ObjectStoreException("the local copy of " + key + " has SHA-256 " + actual + " instead of "
                    + expected + ", so it was not stored; check this machine's disk, and try again");
        }
    }

    static ObjectStoreException unreadable(String key, IOException e) {
        return new ObjectStoreException("cannot read the content for " + key + ": " + e, e);
    }
}
