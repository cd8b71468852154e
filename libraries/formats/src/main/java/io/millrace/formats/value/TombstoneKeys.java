package io.millrace.formats.value;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import io.millrace.client.KeyFormat;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the row that a tombstone deletes, in a table whose key is one column.
 *
 * <p>For an integer column, any 2, 4 or 8 bytes are a valid binary key. They may also spell digits, or begin like a schema ID, and then
 * name two different rows. Unless the format is declared, such a key is never read as binary. It is read as text only if the stream's
 * keys are known to be text, which the records of written rows show, because they have the key and the column's value side by side.
 * Thread-safe.
 *
 * <p>For example, {@code 1234} is also the binary integer 825373492. A wrong guess deletes another row, and nothing shows it, so a key
 * without evidence from the stream or the registry is reported as an error. Rejecting every ambiguous key would break working tables,
 * because all text keys from 10 to 99, and Debezium's Avro keys from 8,192 to 1,048,575, have the length of a binary integer. If
 * whichever of the two rows exists were deleted, a repeated tombstone would delete the other one.
 *
 * <p>The evidence is kept in memory. After a restart, a delivery rejects ambiguous keys that consist of digits until it has written a
 * row with a text key. SQL, and deliveries from before feature level 8, presume text instead.
 */
public final class TombstoneKeys {
    private static final Pattern PRINTABLE = Pattern.compile("[ -~\\s]+");

    private final KeyFormat format;
    private final String option;
    private volatile boolean hasTextKeys;
    private volatile boolean hasBinaryKeys;

    /**
     * Creates a reader for one table.
     *
     * @param expectsText whether the table dates from a release that read all keys as text, and so needs no evidence for that
     * @param option how users declare the format
     */
    public TombstoneKeys(KeyFormat format, boolean expectsText, String option) {
        this.format = format;
        this.option = option;
        hasTextKeys = expectsText;
    }

    /** Learns from a record that has written the row with this value in its integer key column. */
    public void written(byte @Nullable [] key, long id) {
        if (key == null || hasBinaryKeys) {
            return;
        }
        if (hasBinaryLength(key) && new BigInteger(key).longValue() == id) {
            hasBinaryKeys = true;
        } else if (!hasTextKeys && RecordKeys.value(key).asText().strip().equals(Long.toString(id))) {
            hasTextKeys = true;
        }
    }

    /**
     * Returns the members of a tombstone's key, which is JSON by now if it had a schema. A plain key is the value of the column.
     *
     * @throws MisfitException if the key is ambiguous, or does not have the declared format
     */
    public JsonNode members(byte[] key, String column, boolean isInteger) throws MisfitException {
        JsonNode value = format == KeyFormat.INTEGER
                ? binary(key)
                : format == KeyFormat.AUTO && isInteger && hasBinaryLength(key) ? detected(key) : RecordKeys.value(key);
        return value.isObject() ? value : JsonNodeFactory.instance.objectNode().set(column, value);
    }

    private JsonNode detected(byte[] key) throws MisfitException {
        JsonNode text = RecordKeys.value(key);
        if (PRINTABLE.matcher(new String(key, StandardCharsets.ISO_8859_1)).matches() || text.isObject()) {
            if (hasBinaryKeys || !(hasTextKeys || text.isObject())) {
                throw ambiguous(key, "the text " + text, "text");
            }
            return text;
        }
        if (key.length == Long.BYTES && key[0] == 0 && ByteBuffer.wrap(key).getInt(1) > 0) {
            throw ambiguous(key, "a value of schema " + ByteBuffer.wrap(key).getInt(1), "schema");
        }
        return binary(key);
    }

    private MisfitException ambiguous(byte[] key, String reading, String itsFormat) {
        return new MisfitException("the key is either the binary integer " + new BigInteger(key) + " or " + reading
                + ", so no row was deleted; set " + option + " to integer or " + itsFormat);
    }

    private JsonNode binary(byte[] key) throws MisfitException {
        if (!hasBinaryLength(key)) {
            throw new MisfitException(
                    "the key has " + key.length + " bytes, but a binary integer has 2, 4 or 8; check " + option);
        }
        return LongNode.valueOf(new BigInteger(key).longValue());
    }

    private static boolean hasBinaryLength(byte[] key) {
        return key.length == Short.BYTES || key.length == Integer.BYTES || key.length == Long.BYTES;
    }
}
