package io.millrace.delivery.format;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/**
 * Records of any bytes for a remote destination. While they are gathered each is a line, {@code ORIGIN BASE64}: the body of a request can be made of it as well as lines
 * for those who look after what was not delivered.
 */
public final class RequestRecords {

    /** Most records of a request. */
    public static final int MAX = 10_000;

    private RequestRecords() {}

    /** One record while it waits. */
    static byte[] line(BufferedOrigin origin, byte[] payload) {
        byte[] data = Base64.getEncoder().encode(payload);
        byte[] arrival = ascii(origin.text() + " ");
        byte[] line = new byte[arrival.length + data.length + 1];
        System.arraycopy(arrival, 0, line, 0, arrival.length);
        System.arraycopy(data, 0, line, arrival.length, data.length);
        line[line.length - 1] = '\n';
        return line;
    }

    /** Lines of JSON, one for each record, with its payload. */
    public static ObjectBytes failed(ObjectBytes lines, Failure failure) {
        ObjectBytes failed = new ObjectBytes();
        try {
            each(
                    lines,
                    (origin, data) ->
                            UndeliveredLine.write(failed, failure, origin.arrivalMillis(), data, origin.members()));
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be read", e);
        }
        return failed;
    }

    /** Receives buffered records in order. */
    public interface Visitor {
        /** @param data payload, in base64 */
        void visit(BufferedOrigin origin, String data) throws IOException;
    }

    /** Reads buffered records, which stay unchanged. */
    public static void each(ObjectBytes lines, Visitor visitor) throws IOException {
        try (BufferedReader reader =
                new BufferedReader(new InputStreamReader(lines.open(), StandardCharsets.ISO_8859_1))) {
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                int space = line.indexOf(' ');
                visitor.visit(new BufferedOrigin(line.substring(0, space)), line.substring(space + 1));
            }
        }
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
