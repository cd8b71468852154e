package io.millrace.delivery.parquet;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.millrace.client.ConsumerRecord;
import io.millrace.common.error.QuotedText;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.JsonEncoding;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.format.UnprocessableException;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Payloads with a JSON object each, or several, as rows: four bytes for the length, then the columns. A payload gives all of its rows or none. Any
 * thread.
 */
public final class JsonRows implements PayloadFormat {

    private static final String NOT_JSON = "DESERIALIZATION_ERROR";
    private static final String MISFIT = "INVALID_SCHEMA";

    /** A text column writes a nested value recursively, and that must fit a stack of 512 KiB. */
    private static final int MAX_DEPTH = 500;

    /** Names, values and brackets of one object, which is in memory as a tree. */
    private static final int MAX_TOKENS = 1_000_000;

    /** Of one payload. An empty object takes a byte for each column, so rows can be hundreds of times as large as their JSON. */
    private static final int MAX_ROW_BYTES = 32 << 20;

    /** What the JVM needs to keep a row, apart from its bytes. */
    private static final int ROW_OVERHEAD = 24;

    private static final int MAX_REASON_LENGTH = 300;

    /** Decimal fractions stay what they are. */
    private static final JsonMapper JSON = JsonMapper.builder(JsonFactory.builder()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxNestingDepth(MAX_DEPTH)
                            .build())
                    // The table of names would outlive the record, and grow with the names of all of them.
                    .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                    .build())
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
            .build();

    private final ObjectCell columns;

    public JsonRows(Schema schema) {
        columns = new ObjectCell(schema.columns());
    }

    @Override
    public List<byte[]> pieces(byte[] payload, ConsumerRecord record, int number) throws UnprocessableException {
        return rows(payload);
    }

    /** A row for each object of the payload. */
    List<byte[]> rows(byte[] payload) throws UnprocessableException {
        List<byte[]> rows = new ArrayList<>(1);
        RowBuffer buffer = new RowBuffer();
        try (CountingParser parser = new CountingParser(JSON.createParser(JsonEncoding.strict(payload)))) {
            while (parser.nextToken() != null) {
                rows.add(row(parser.nextTree(), buffer));
            }
        } catch (TooLargeException e) {
            throw new UnprocessableException(MISFIT, e.getMessage() + "; send smaller records");
        } catch (JsonProcessingException e) {
            throw notJson(e.getOriginalMessage());
        } catch (IOException | NumberFormatException e) {
            throw notJson(e.getMessage());
        } catch (MisfitException e) {
            throw new UnprocessableException(MISFIT, e.problem());
        }
        if (rows.isEmpty()) {
            throw new UnprocessableException(NOT_JSON, "the payload is empty, not a JSON object");
        }
        return rows;
    }

    private static UnprocessableException notJson(@Nullable String reason) {
        return new UnprocessableException(
                NOT_JSON,
                "the payload is not JSON: " + QuotedText.shortened(String.valueOf(reason), MAX_REASON_LENGTH));
    }

    private byte[] row(JsonNode value, RowBuffer buffer) throws MisfitException, UnprocessableException, IOException {
        if (!value.isObject()) {
            throw new UnprocessableException(
                    MISFIT, "the payload is no JSON object, and only those can be rows of a file");
        }
        DataOutputStream row = new DataOutputStream(buffer);
        row.writeInt(0);
        columns.take(value, row);
        byte[] whole = buffer.finishRow();
        ByteBuffer.wrap(whole).putInt(whole.length - Integer.BYTES);
        return whole;
    }

    private static final class TooLargeException extends IOException {

        private static final long serialVersionUID = 1L;

        TooLargeException(String reason) {
            super(reason);
        }
    }

    /** Ends an object that has too many parts. */
    private static final class CountingParser extends JsonParserDelegate {

        private int tokens;

        CountingParser(JsonParser parser) {
            super(parser);
        }

        JsonNode nextTree() throws IOException {
            tokens = 0;
            return JSON.readTree(this);
        }

        @Override
        public @Nullable JsonToken nextToken() throws IOException {
            if (++tokens > MAX_TOKENS) {
                throw new TooLargeException("an object has more than " + MAX_TOKENS + " names, values and brackets");
            }
            return super.nextToken();
        }
    }

    /** Holds one row at a time, and counts all rows of a payload. */
    private static final class RowBuffer extends OutputStream {

        private static final int DEFAULT_CAPACITY = 256;

        private final ByteArrayOutputStream row = new ByteArrayOutputStream(DEFAULT_CAPACITY);
        private long total;

        @Override
        public void write(int b) throws IOException {
            count(1);
            row.write(b);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            count(length);
            row.write(bytes, offset, length);
        }

        byte[] finishRow() throws IOException {
            count(ROW_OVERHEAD);
            byte[] bytes = row.toByteArray();
            row.reset();
            return bytes;
        }

        private void count(int bytes) throws TooLargeException {
            total += bytes;
            if (total > MAX_ROW_BYTES) {
                throw new TooLargeException("the rows of the payload take more than " + (MAX_ROW_BYTES >> 20) + " MiB");
            }
        }
    }
}
