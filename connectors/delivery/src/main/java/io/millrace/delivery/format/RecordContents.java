package io.millrace.delivery.format;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.formats.record.BadRecordException;
import io.millrace.formats.record.PlainJson;
import java.util.List;

/**
 * What a record adds to an object.
 *
 * @param pieces bytes in order; of a dead letter its line
 * @param isDeadLetter whether the record cannot be delivered
 */
public record RecordContents(List<byte[]> pieces, boolean isDeadLetter) {

    /** Returns the contents of a record of a delivery that does not decode. */
    public static RecordContents of(
            ConsumerRecord record, List<RecordStep> steps, PayloadFormat format, DeadLetterLine lines) {
        return of(record, steps, format, lines, Decoder.NONE);
    }

    /**
     * Returns the contents of a record.
     *
     * @param format what payloads are, once all steps are done
     * @param lines writes the dead letters
     * @throws Decoder.NotYetException if the record must be offered again
     */
    public static RecordContents of(
            ConsumerRecord record,
            List<RecordStep> steps,
            PayloadFormat format,
            DeadLetterLine lines,
            Decoder decoder) {
        try {
            return new RecordContents(
                    RecordStep.decodes(steps)
                            ? decodedPieces(record, steps, format, decoder)
                            : pieces(record.data(), record, steps, format),
                    false);
        } catch (UnprocessableException problem) {
            return deadLetter(record, lines, problem);
        } catch (Decoder.NotYetException e) {
            throw e;
        } catch (RuntimeException | StackOverflowError failure) {
            return deadLetter(record, lines, UnprocessableException.unexpected(failure));
        }
    }

    private static List<byte[]> decodedPieces(
            ConsumerRecord stored, List<RecordStep> all, PayloadFormat format, Decoder decoder)
            throws UnprocessableException {
        Decoder.Decoded decoded = decoder.decode(stored, all.get(0));
        List<RecordStep> steps = all.subList(1, all.size());
        JsonNode value = decoded.value();
        if (value == null) {
            return pieces(decoded.record().data(), decoded.record(), steps, format);
        }
        if (steps.isEmpty() && format instanceof PayloadFormat.OfTrees trees) {
            return trees.pieces(value, decoded.record(), stored);
        }
        try {
            return pieces(
                    format instanceof PayloadFormat.OfTrees ? decoder.jsonForColumns(value) : PlainJson.bytes(value),
                    decoded.record(),
                    steps,
                    format);
        } catch (BadRecordException e) {
            throw SchemaDecoder.undecodable(e);
        }
    }

    private static List<byte[]> pieces(byte[] data, ConsumerRecord record, List<RecordStep> steps, PayloadFormat format)
            throws UnprocessableException {
        List<byte[]> payloads = List.of(data);
        List<RecordStep> late = RecordStep.late(steps);
        Expansion pieces = new Expansion();
        int early = format.readsTombstones() && record.value() == null ? 0 : steps.size() - late.size();
        for (RecordStep step : steps.subList(0, early)) {
            Expansion next = new Expansion();
            for (byte[] payload : payloads) {
                next.addAll(step.apply(payload));
            }
            payloads = next.parts();
        }
        for (int number = 0; number < payloads.size(); number++) {
            byte[] payload = payloads.get(number);
            if (late.isEmpty()) {
                pieces.addAll(format.pieces(payload, record, number));
            } else {
                pieces.add(WaitingRecords.piece(record, number, payload));
            }
        }
        if (format.isForRequests() && pieces.parts().size() > RequestRecords.MAX) {
            throw new UnprocessableException("there are " + pieces.parts().size()
                    + " records in it; a request has at most " + RequestRecords.MAX);
        }
        return pieces.parts();
    }

    /** A record for the error output, for a reason that is not in its payload alone. */
    public static RecordContents deadLetter(ConsumerRecord record, DeadLetterLine lines, String problem) {
        return deadLetter(record, lines, new UnprocessableException(problem));
    }

    static RecordContents deadLetter(ConsumerRecord record, DeadLetterLine lines, UnprocessableException problem) {
        return new RecordContents(List.of(lines.of(record, problem)), true);
    }

    /** How many there are. */
    public int bytes() {
        return ObjectBytes.lengthOf(pieces);
    }
}
