package io.millrace.mirror.kafka;

import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;

/**
 * Reads the names of headers as Kafka stores them. Brokers accept names that are not UTF-8, and other clients return them unchanged,
 * but Java's client only offers a string in which the invalid bytes are replaced.
 */
final class HeaderNames {
    private static final Field UNDECODED = undecoded();

    private HeaderNames() {}

    /** {@link Header#key} discards the bytes, so it must not have been called. */
    static ByteBuffer of(Header header) {
        try {
            return header instanceof RecordHeader && UNDECODED.get(header) instanceof ByteBuffer name
                    ? name.slice()
                    : StandardCharsets.UTF_8.encode(header.key());
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Field undecoded() {
        try {
            Field field = RecordHeader.class.getDeclaredField("keyBuffer");
            field.setAccessible(true);
            return field;
        } catch (NoSuchFieldException e) {
            throw new IllegalStateException("This version of Kafka's client keeps the names of headers elsewhere.", e);
        }
    }
}
