package io.millrace.cli.record;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.ReadRecord;
import io.millrace.common.error.QuotedText;
import io.millrace.formats.key.KeyNotation;
import io.millrace.formats.key.TopicKeys;
import io.millrace.formats.record.BadRecordException;
import io.millrace.formats.record.Framing;
import io.millrace.formats.record.PlainJson;
import io.millrace.formats.record.RecordDecoder;
import java.util.Optional;
import java.util.function.Consumer;

/** The key and value of a record as they are printed: as JSON if the user asks for that and they name a schema. Not thread-safe. */
final class ShownData {

    private static final int MAX_REMARKS = 5;

    private final Optional<RecordDecoder> decoder;
    private final TopicKeys keys;
    private final Optional<KeyNotation> notation;
    private final Consumer<String> remarks;
    private int remarked;
    private boolean hasSuggestedKeyFormat;

    /** @param notation the one that the user has chosen for keys */
    ShownData(
            Optional<RecordDecoder> decoder, TopicKeys keys, Optional<KeyNotation> notation, Consumer<String> remarks) {
        this.decoder = decoder;
        this.keys = keys;
        this.notation = notation;
        this.remarks = remarks;
    }

    /** Returns the value as JSON, or empty if it stays as it is. */
    Optional<byte[]> decodedValue(ReadRecord record) {
        byte[] data = record.value();
        if (data == null || decoder.isEmpty()) {
            return Optional.empty();
        }
        try {
            Optional<JsonNode> json = decoder.get().value(data, record.headers());
            return json.isPresent() ? Optional.of(PlainJson.bytes(json.get())) : Optional.empty();
        } catch (BadRecordException e) {
            if (remarked++ < MAX_REMARKS) {
                remarks.accept("Record " + record.sequenceNumber() + " is printed as it is: " + e.getMessage() + ".");
            }
            return Optional.empty();
        }
    }

    /** Returns empty if the record has no key. */
    Optional<TopicKeys.Printed> key(ReadRecord record) {
        return Optional.ofNullable(record.key()).map(key -> keys.print(key, record.headers(), wanted()));
    }

    /** Returns the key only if the user has asked for another notation than text, and the key fits it. */
    Optional<TopicKeys.Printed> convertedKey(ReadRecord record) {
        return wanted() == KeyNotation.TEXT ? Optional.empty() : key(record).filter(key -> key.notation() == wanted());
    }

    private KeyNotation wanted() {
        return notation.orElse(decoder.isPresent() ? KeyNotation.SCHEMA : KeyNotation.TEXT);
    }

    /** Mentions each option once, if a record looks as though it needs it. */
    void suggestOptions(ReadRecord record, Optional<TopicKeys.Printed> key) {
        byte[] data = record.data();
        if (decoder.isEmpty() && remarked == 0 && Framing.isLikely(data)) {
            remarked++;
            remarks.accept("If these are Avro, Protobuf or JSON Schema records, --decode prints them as JSON.");
        }
        if (!hasSuggestedKeyFormat
                && notation.isEmpty()
                && key.filter(it -> it.notation() == KeyNotation.HEX).isPresent()) {
            hasSuggestedKeyFormat = true;
            keys.guess(record)
                    .filter(guess -> guess.notation() != KeyNotation.HEX)
                    .ifPresent(guess -> remarks.accept("Binary keys are printed in hexadecimal. With --key-format "
                            + guess.notation().label() + ", the first one is " + QuotedText.shortened(guess.text(), 100)
                            + "."));
        }
    }
}
