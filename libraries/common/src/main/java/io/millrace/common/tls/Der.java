package io.millrace.common.tls;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * One value in DER (ITU-T X.690), as far as it takes to tell a key from a certificate.
 *
 * @param tag kind of value
 * @param bytes all of it, with tag and length
 * @param header how many bytes tag and length take
 */
record Der(int tag, byte[] bytes, int header) {

    static final int INTEGER = 0x02;
    static final int BIT_STRING = 0x03;
    static final int OCTET_STRING = 0x04;
    static final int OBJECT_ID = 0x06;
    static final int SEQUENCE = 0x30;

    private static final int LONG_LENGTH = 0x80;
    private static final int MAX_LENGTH_BYTES = 3;

    /** Sequences that follow each other from the first byte to the last; none when the bytes are anything else. */
    static List<Der> values(byte[] bytes) {
        List<Der> values = parts(bytes, 0);
        return values.stream().allMatch(value -> value.tag == SEQUENCE) ? values : List.of();
    }

    /** The values that this one is made of; none when it is made of something else. */
    List<Der> parts() {
        return parts(bytes, header);
    }

    private static List<Der> parts(byte[] bytes, int from) {
        List<Der> parts = new ArrayList<>();
        int at = from;
        while (at < bytes.length) {
            if (at + 1 >= bytes.length) {
                return List.of();
            }
            int length = bytes[at + 1] & 0xff;
            int header = 2;
            if (length >= LONG_LENGTH) {
                int count = length - LONG_LENGTH;
                header += count;
                length = 0;
                if (count == 0 || count > MAX_LENGTH_BYTES || at + header > bytes.length) {
                    return List.of();
                }
                for (int i = 0; i < count; i++) {
                    length = length << 8 | (bytes[at + 2 + i] & 0xff);
                }
            }
            int end = at + header + length;
            if (end > bytes.length) {
                return List.of();
            }
            parts.add(new Der(bytes[at] & 0xff, Arrays.copyOfRange(bytes, at, end), header));
            at = end;
        }
        return parts;
    }

    /** Makes one value, up to 64 KiB long. */
    static byte[] write(int tag, byte[]... content) {
        int length = Arrays.stream(content).mapToInt(part -> part.length).sum();
        ByteArrayOutputStream value = new ByteArrayOutputStream(length + 4);
        value.write(tag);
        if (length > 0xff) {
            value.write(0x82);
            value.write(length >> 8);
        } else if (length > 0x7f) {
            value.write(0x81);
        }
        value.write(length);
        Arrays.stream(content).forEach(value::writeBytes);
        return value.toByteArray();
    }
}
