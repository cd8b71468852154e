package io.millrace.cli.record;

import io.millrace.client.Header;
import io.millrace.common.hash.HashKey;
import io.millrace.formats.key.KeyNotation;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A record as the input of {@code put} gives it.
 *
 * @param value null for a null value
 */
@SuppressWarnings("ArrayRecordComponent") // Records are never compared.
record InputRecord(Key key, byte @Nullable [] value, Encoding encoding, List<Header> headers, Origin origin) {

    /**
     * Where the record was read.
     *
     * @param partition -1 if it is unknown
     * @param hashKey the explicit one
     */
    record Origin(int partition, Optional<HashKey> hashKey) {
        static final Origin NONE = new Origin(-1, Optional.empty());
    }

    InputRecord plus(List<Header> more) {
        return more.isEmpty()
                ? this
                : new InputRecord(
                        key,
                        value,
                        encoding,
                        Stream.concat(headers.stream(), more.stream()).toList(),
                        origin);
    }

    InputRecord without(List<String> headerPrefixes) {
        return new InputRecord(
                key,
                value,
                encoding,
                headers.stream()
                        .filter(header -> headerPrefixes.stream().noneMatch(header.name()::startsWith))
                        .toList(),
                origin);
    }

    /** What --schema does with a value. */
    enum Encoding {
        /** The value is encoded if there is a schema. */
        OPTIONAL,
        /** The value was decoded, so writing it as it is would change its format. */
        REQUIRED,
        /** The value is binary, and is written as it is. */
        NONE
    }

    sealed interface Key {}

    /** The bytes of a key; null if the record has none. */
    record Bytes(byte @Nullable [] bytes) implements Key {}

    /** @param notation empty if the input does not name one */
    record Typed(String text, Optional<KeyNotation> notation, OptionalInt schemaId) implements Key {}

    /** A key that only spreads the records. */
    record Random(String text) implements Key {}
}
