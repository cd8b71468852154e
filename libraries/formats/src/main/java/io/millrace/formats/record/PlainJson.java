package io.millrace.formats.record;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.FloatNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.millrace.common.schema.Moments;
import io.millrace.formats.value.JsonTrees;
import io.millrace.formats.value.MisfitException;
import io.millrace.formats.value.TimeValue;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Base64;
import java.util.regex.Pattern;

/** The JSON form that all formats share: its text, and how it represents the values that JSON has no type for. */
public final class PlainJson {

    /** Arithmetic with larger decimals would take too long. */
    private static final int MAX_DECIMAL_BYTES = 128;

    static final int MAX_SCALE = 300;
    private static final int MAX_QUOTED_CHARS = 60;
    private static final Pattern NEGATIVE_ZERO = Pattern.compile("-0(\\.0+)?([eE][-+]?\\d+)?");

    private static final JsonMapper MAPPER = JsonMapper.builder(JsonFactory.builder()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxNestingDepth(Budget.MAX_DEPTH)
                            .maxTokenCount(2L * Budget.MAX_VALUES)
                            .build())
                    .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                    .enable(StreamWriteFeature.WRITE_BIGDECIMAL_AS_PLAIN)
                    .enable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8)
                    .build())
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
            .build();

    private PlainJson() {}

    /** Parses one JSON value within the limits of a record. */
    public static JsonNode parse(byte[] json) throws BadRecordException {
        try (JsonParser parser = withExactNumbers(MAPPER.createParser(json))) {
            JsonNode value = MAPPER.readTree(parser);
            if (value == null) {
                throw new BadRecordException("it is empty, not a JSON value");
            }
            return value;
        } catch (IOException | NumberFormatException e) {
            throw new BadRecordException("it is not JSON: "
                    + (e instanceof JsonProcessingException parsing ? parsing.getOriginalMessage() : e.getMessage()));
        }
    }

    /** Makes a tree keep all digits of its numbers, and also the sign of -0.0, which a decimal does not have. */
    public static JsonParser withExactNumbers(JsonParser parser) {
        return new JsonParserDelegate(parser) {
            @Override
            public NumberTypeFP getNumberTypeFP() throws IOException {
                return NEGATIVE_ZERO.matcher(getText()).matches() ? NumberTypeFP.DOUBLE64 : NumberTypeFP.BIG_DECIMAL;
            }
        };
    }

    /** Parses a stored record. Its numbers keep their notation, as those of JSON without a schema do. */
    static JsonNode parseAsWritten(byte[] json) throws BadRecordException {
        try (JsonParser parser = MAPPER.createParser(json)) {
            return JsonTrees.single(parser);
        } catch (MisfitException | IOException e) {
            throw new BadRecordException(String.valueOf(e.getMessage()));
        }
    }

    /** Returns a value as one line of UTF-8. */
    public static byte[] bytes(JsonNode value) throws BadRecordException {
        return bytes(value, MAPPER.writer());
    }

    /** Returns the same with durations in ISO 8601, so that they keep their unit. */
    public static byte[] bytesWithUnits(JsonNode value) throws BadRecordException {
        return bytes(value, MAPPER.writer().withAttribute(TimeValue.DURATIONS_AS_TEXT, true));
    }

    private static byte[] bytes(JsonNode value, ObjectWriter writer) throws BadRecordException {
        ByteArrayOutputStream text = new ByteArrayOutputStream(256);
        try {
            writer.writeValue(new Limited(text), value);
        } catch (IOException e) {
            throw Budget.tooLarge();
        }
        return text.toByteArray();
    }

    private static final class Limited extends OutputStream {
        private final ByteArrayOutputStream text;

        Limited(ByteArrayOutputStream text) {
            this.text = text;
        }

        @Override
        public void write(int b) {
            text.write(b);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            if (text.size() + length > Budget.MAX_BYTES) {
                throw new IOException("the text is too long");
            }
            text.write(bytes, offset, length);
        }
    }

    static JsonNode of(double number) {
        return Double.isFinite(number) ? DoubleNode.valueOf(number) : TextNode.valueOf(Double.toString(number));
    }

    static JsonNode of(float number) {
        return Float.isFinite(number) ? FloatNode.valueOf(number) : of((double) number);
    }

    static JsonNode decimal(byte[] unscaled, long scale) throws BadRecordException {
        if (unscaled.length > MAX_DECIMAL_BYTES || Math.abs(scale) > MAX_SCALE) {
            throw new BadRecordException("a decimal has more than " + MAX_SCALE + " digits");
        }
        return DecimalNode.valueOf(
                new BigDecimal(unscaled.length == 0 ? BigInteger.ZERO : new BigInteger(unscaled), (int) scale));
    }

    /** Also reads a number in a string, as CSV files and Protobuf's own JSON have them. */
    static BigDecimal toDecimal(JsonNode value) throws BadRecordException {
        try {
            if (value.isNumber() || (value.isTextual() && value.asText().length() <= MAX_SCALE)) {
                BigDecimal number = value.isNumber()
                        ? value.decimalValue()
                        : new BigDecimal(value.asText().strip());
                if (Math.abs((long) number.scale()) <= 2 * MAX_SCALE) {
                    return number;
                }
            }
        } catch (NumberFormatException e) {
            throw misfit(value, "a number");
        }
        throw misfit(value, "a number");
    }

    static double toDouble(JsonNode value) throws BadRecordException {
        boolean isSpecial = value.isTextual() && value.asText().matches("NaN|-?Infinity");
        double number = isSpecial
                ? Double.parseDouble(value.asText())
                : toDecimal(value).doubleValue();
        if (!isSpecial && Double.isInfinite(number)) {
            throw misfit(value, "within the range of a double");
        }
        return number == 0 && value.asText().strip().startsWith("-") ? -0.0 : number;
    }

    static float toFloat(JsonNode value) throws BadRecordException {
        double number = toDouble(value);
        if (Double.isFinite(number) && Float.isInfinite((float) number)) {
            throw misfit(value, "within the range of a float");
        }
        return (float) number;
    }

    static long toInteger(JsonNode value, int bits, boolean signed) throws BadRecordException {
        BigDecimal number = toDecimal(value);
        BigInteger whole = number.toBigInteger();
        if (new BigDecimal(whole).compareTo(number) != 0
                || whole.bitLength() > (signed ? bits - 1 : bits)
                || (!signed && whole.signum() < 0)) {
            throw misfit(value, (signed ? "an" : "an unsigned") + " integer of " + bits + " bits");
        }
        return whole.longValue();
    }

    static boolean toBoolean(JsonNode value) throws BadRecordException {
        if (!value.asText().equalsIgnoreCase("true") && !value.asText().equalsIgnoreCase("false")) {
            throw misfit(value, "true or false");
        }
        return Boolean.parseBoolean(value.asText());
    }

    static String toText(JsonNode value) throws BadRecordException {
        if (!value.isValueNode() || value.isNull()) {
            throw misfit(value, "a string");
        }
        return value.asText();
    }

    static byte[] toBytes(JsonNode value) throws BadRecordException {
        try {
            return Base64.getDecoder().decode(toText(value).replace('-', '+').replace('_', '/'));
        } catch (IllegalArgumentException e) {
            throw misfit(value, "Base64");
        }
    }

    static Instant toInstant(JsonNode value) throws BadRecordException {
        return Moments.parse(value.asText()).orElseThrow(() -> misfit(value, "a time such as 2026-05-17T10:05:00Z"));
    }

    static LocalDate toDate(JsonNode value) throws BadRecordException {
        return Moments.date(value.asText()).orElseThrow(() -> misfit(value, "a date such as 2026-05-17"));
    }

    static BadRecordException misfit(JsonNode value, String expected) {
        String text = value.isObject() ? "an object" : value.isArray() ? "an array" : value.toString();
        return new BadRecordException(
                (text.length() > MAX_QUOTED_CHARS ? text.substring(0, MAX_QUOTED_CHARS) + "..." : text) + " is not "
                        + expected);
    }
}
