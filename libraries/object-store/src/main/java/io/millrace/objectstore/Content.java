package io.millrace.objectstore;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** The bytes of an object that is being written. A store may read any range more than once, to compute checksums and to retry. */
public interface Content {

    /** Returns the size in bytes. */
    long length();

    /** Opens a range that lies within the content. The caller closes the stream. */
    InputStream open(long from, long count) throws IOException;

    /** Returns the SHA-256 of the whole content in hexadecimal, if it is already known. A remote store refuses content that does not have it. */
    default Optional<String> sha256() {
        return Optional.empty();
    }

    /** Returns the content of an array, which is not copied. */
    static Content of(byte[] bytes) {
        return new Content() {
            @Override
            public long length() {
                return bytes.length;
            }

            @Override
            public InputStream open(long from, long count) {
                return new ByteArrayInputStream(bytes, Math.toIntExact(from), Math.toIntExact(count));
            }
        };
    }
}
