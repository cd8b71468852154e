package io.millrace.formats.record;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * The first bytes of a key, a value or a header, which name a schema. Other binary data can begin in the same way, so only a registry can
 * confirm them.
 *
 * @param schema an {@link Integer} or a {@link UUID}
 */
public record Framing(Kind kind, Object schema) {

    /** The length of Glue's framing, in bytes. */
    public static final int GLUE_BYTES = Kind.GLUE.length();

    /** The forms that serializers write. */
    public enum Kind {
        /** Confluent's, with an ID of 4 bytes. */
        ID(Integer.BYTES, new byte[] {0}),
        /** Confluent's, with a GUID. Its serializers write this one into headers. */
        GUID(2 * Long.BYTES, new byte[] {1}),
        /** That of the AWS Glue Schema Registry, whose version ID is a GUID here. */
        GLUE(2 * Long.BYTES, new byte[] {3, 0}),
        /** The same, with everything after the ID compressed. */
        GLUE_ZLIB(2 * Long.BYTES, new byte[] {3, 5});

        private static final Kind[] ALL = values();

        private final int idBytes;

        @SuppressWarnings("ImmutableEnumChecker") // It is private, and never written.
        private final byte[] marker;

        Kind(int idBytes, byte[] marker) {
            this.idBytes = idBytes;
            this.marker = marker;
        }

        private int length() {
            return marker.length + idBytes;
        }

        private boolean begins(ByteBuffer bytes) {
            boolean begins = bytes.remaining() >= length();
            for (int i = 0; begins && i < marker.length; i++) {
                begins = bytes.get(bytes.position() + i) == marker[i];
            }
            return begins;
        }
    }

    public static Optional<Framing> of(byte[] bytes) {
        return of(ByteBuffer.wrap(bytes));
    }

    /** Reads from the position of a buffer, and leaves the buffer as it is. */
    public static Optional<Framing> of(ByteBuffer bytes) {
        for (Kind kind : Kind.ALL) {
            if (kind.begins(bytes)) {
                ByteBuffer id = bytes.slice(bytes.position() + kind.marker.length, kind.idBytes);
                return Optional.of(
                                new Framing(kind, kind == Kind.ID ? id.getInt() : new UUID(id.getLong(), id.getLong())))
                        .filter(it -> !it.isGlue() || isVersionId((UUID) it.schema));
            }
        }
        return Optional.empty();
    }

    /** Amazon's IDs are random UUIDs, and Millrace's are hashed ones. */
    private static boolean isVersionId(UUID id) {
        return id.variant() == 2 && (id.version() == 4 || id.version() == 5);
    }

    /** Returns whether data begins as a serializer would have written it. */
    public static boolean isLikely(byte[] data) {
        return of(data).filter(framing -> framing.kind != Kind.GUID).isPresent();
    }

    /** Returns whether the byte at the position of a buffer is the first of Glue's framing. */
    public static boolean hasFirstByteOfGlue(ByteBuffer bytes) {
        return bytes.hasRemaining() && bytes.get(bytes.position()) == Kind.GLUE.marker[0];
    }

    public OptionalInt id() {
        return schema instanceof Integer id ? OptionalInt.of(id) : OptionalInt.empty();
    }

    public Optional<UUID> guid() {
        return schema instanceof UUID guid ? Optional.of(guid) : Optional.empty();
    }

    public boolean isGlue() {
        return kind == Kind.GLUE || isCompressed();
    }

    public boolean isCompressed() {
        return kind == Kind.GLUE_ZLIB;
    }

    int length() {
        return kind.length();
    }

    byte[] bytes() {
        ByteBuffer bytes = ByteBuffer.allocate(length()).put(kind.marker);
        id().ifPresent(bytes::putInt);
        guid().ifPresent(it -> bytes.putLong(it.getMostSignificantBits()).putLong(it.getLeastSignificantBits()));
        return bytes.array();
    }
}
