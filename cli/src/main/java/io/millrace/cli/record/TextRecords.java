package io.millrace.cli.record;

import io.millrace.cli.input.BadRecordException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Makes a record of each argument or line of text.
 *
 * @param hasRandomKeys whether the user has given no key option
 * @param nullMarker the text that stands for a null value
 * @param skipsBlank whether a blank line holds no record, as with a schema
 */
record TextRecords(PartitionKeys keys, boolean hasRandomKeys, Optional<byte[]> nullMarker, boolean skipsBlank) {

    /** Returns empty for an empty row, and throws {@link BadRecordException} if the text has no usable key. */
    Optional<InputRecord> parse(byte[] text) {
        boolean isNull =
                nullMarker.filter(marker -> Arrays.equals(marker, text)).isPresent();
        boolean isBlank = skipsBlank && !isNull && new String(text, StandardCharsets.UTF_8).isBlank();
        String key = isBlank ? null : keys.keyOf(text);
        if (key == null) {
            return Optional.empty();
        }
        if (key.isEmpty()) {
            throw new BadRecordException("has an empty partition key");
        }
        return Optional.of(new InputRecord(
                hasRandomKeys
                        ? new InputRecord.Random(key)
                        : new InputRecord.Typed(key, Optional.empty(), OptionalInt.empty()),
                isNull ? null : text,
                InputRecord.Encoding.OPTIONAL,
                List.of(),
                InputRecord.Origin.NONE));
    }
}
