package io.millrace.delivery.retry;

import io.millrace.delivery.format.ErasedLines;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.FailedRecord;
import io.millrace.delivery.format.ObjectBytes;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A line of the error output, without its line feed, and the record that it has. */
record ErrorLine(String text, FailedRecord failed) {

    static final class UnreadableException extends RuntimeException {

        private static final long serialVersionUID = 1;

        final int lines;

        UnreadableException(int lines, Exception cause) {
            super("its line " + lines + " cannot be retried: " + cause.getMessage(), cause);
            this.lines = lines;
        }
    }

    /**
     * Reads all lines, and closes the stream.
     *
     * @throws UnreadableException if one of them is not a record of this delivery
     */
    static List<ErrorLine> parse(InputStream plain, ErrorSource source) {
        List<ErrorLine> lines = new ArrayList<>();
        try (BufferedReader in = new BufferedReader(new InputStreamReader(plain, StandardCharsets.UTF_8))) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                lines.add(new ErrorLine(line, FailedRecord.parse(line, source, lines.size() + 1)));
            }
        } catch (IOException | IllegalArgumentException e) {
            throw new UnreadableException(lines.size() + 1, e);
        }
        return lines;
    }

    /** Divides lines into those that still need the delivery's steps, and those that are through with them. */
    static List<List<ErrorLine>> ranges(List<ErrorLine> lines) {
        return Stream.of(false, true)
                .map(finished -> lines.stream()
                        .filter(line -> line.isFinished() == finished)
                        .toList())
                .filter(some -> !some.isEmpty())
                .toList();
    }

    boolean isFinished() {
        return failed.stage() == FailedRecord.Stage.FINISHED;
    }

    static List<FailedRecord> records(List<ErrorLine> lines) {
        return lines.stream().map(ErrorLine::failed).toList();
    }

    static ObjectBytes join(List<ErrorLine> lines) {
        ObjectBytes joined = new ObjectBytes();
        lines.forEach(line -> joined.write((line.text + "\n").getBytes(StandardCharsets.UTF_8)));
        return joined;
    }

    /** Identifies the record within its file, whatever the line says of its failure. Not every line has a sequence number. */
    long fingerprint() {
        return ErasedLines.formerFingerprint(text).orElseGet(failed::fingerprint);
    }
}
