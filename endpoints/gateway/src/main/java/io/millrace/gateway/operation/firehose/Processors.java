package io.millrace.gateway.operation.firehose;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.proto.api.v1.RecordProcessor;
import io.millrace.proto.api.v1.RecordStep;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** Processors of the Firehose API, to and from what servers do with records. */
final class Processors {

    private static final String APPEND = "AppendDelimiterToRecord";
    private static final String SPLIT = "RecordDeAggregation";
    private static final String DECOMPRESS = "Decompression";
    private static final String LOGS = "CloudWatchLogProcessing";
    private static final String EXTRACTION = "DataMessageExtraction";
    private static final String DELIMITER = "Delimiter";
    private static final String SUB_RECORDS = "SubRecordType";
    private static final String FORMAT = "CompressionFormat";
    private static final String FUNCTION = "Lambda";
    private static final String FUNCTION_ARN = "LambdaArn";
    private static final String RETRIES = "NumberOfRetries";
    private static final String ROLE = "RoleArn";
    private static final String SIZE = "BufferSizeInMBs";
    private static final String INTERVAL = "BufferIntervalInSeconds";
    private static final String KEYS = "MetadataExtraction";
    private static final String QUERY = "MetadataExtractionQuery";
    private static final String ENGINE = "JsonParsingEngine";
    private static final String JQ = "JQ-1.6";
    private static final BigDecimal MAX = BigDecimal.valueOf(900);
    private static final BigDecimal MIB = BigDecimal.valueOf(1 << 20);

    private Processors() {}

    /**
     * A processor as callers write it.
     *
     * @throws AwsException InvalidArgumentException for one that is not offered
     */
    static RecordProcessor read(Input processor) {
        String type = processor.text("Type");
        Map<String, String> parameters = new LinkedHashMap<>();
        processor
                .structures("Parameters")
                .forEach(it -> parameters.put(it.text("ParameterName"), it.text("ParameterValue")));
        return switch (type) {
            case APPEND -> {
                requireKnown(type, parameters, Set.of(DELIMITER));
                yield made(RecordStep.APPEND_DELIMITER, unescaped(parameters.getOrDefault(DELIMITER, "")));
            }
            case SPLIT -> {
                requireKnown(type, parameters, Set.of(SUB_RECORDS, DELIMITER));
                yield split(parameters);
            }
            case DECOMPRESS -> {
                requireKnown(type, parameters, Set.of(FORMAT));
                if (!parameters.getOrDefault(FORMAT, "GZIP").equals("GZIP")) {
                    throw Failures.invalid(DECOMPRESS + " of " + parameters.get(FORMAT) + " is not supported: " + FORMAT
                            + " is GZIP.");
                }
                yield made(RecordStep.DECOMPRESS_GZIP, ByteString.EMPTY);
            }
            case LOGS -> {
                requireKnown(type, parameters, Set.of(EXTRACTION));
                String extraction = parameters.getOrDefault(EXTRACTION, "");
                if (!extraction.equalsIgnoreCase("true") && !extraction.equalsIgnoreCase("false")) {
                    throw Failures.invalid(LOGS + " needs " + EXTRACTION + " true or false, not '" + extraction + "'.");
                }
                yield RecordProcessor.newBuilder()
                        .setStep(RecordStep.EXTRACT_LOG_MESSAGES)
                        .setDisabled(extraction.equalsIgnoreCase("false"))
                        .build();
            }
            case FUNCTION -> {
                requireKnown(type, parameters, Set.of(FUNCTION_ARN, RETRIES, ROLE, SIZE, INTERVAL));
                if (!parameters.containsKey(FUNCTION_ARN)) {
                    throw Failures.invalid(FUNCTION + " needs a " + FUNCTION_ARN + ", the name of a function.");
                }
                yield function(parameters);
            }
            case KEYS -> {
                requireKnown(type, parameters, Set.of(QUERY, ENGINE));
                if (!parameters.getOrDefault(ENGINE, JQ).equals(JQ) || !parameters.containsKey(QUERY)) {
                    throw Failures.invalid(KEYS + " needs a " + QUERY + ", and " + ENGINE + " " + JQ + ".");
                }
                yield RecordProcessor.newBuilder()
                        .setStep(RecordStep.EXTRACT_KEYS)
                        .setQuery(parameters.get(QUERY))
                        .build();
            }
            default ->
                throw Failures.invalid("Processor " + type + " is not supported: this version of Millrace has " + APPEND
                        + ", " + SPLIT + ", " + DECOMPRESS + ", " + LOGS + ", " + FUNCTION + " and " + KEYS + ".");
        };
    }

    private static void requireKnown(String type, Map<String, String> parameters, Set<String> known) {
        parameters.keySet().stream()
                .filter(name -> !known.contains(name))
                .findFirst()
                .ifPresent(name -> {
                    throw Failures.invalid("Processor " + type + " has no parameter " + name + ".");
                });
    }

    private static RecordProcessor function(Map<String, String> parameters) {
        RecordProcessor.Builder function = RecordProcessor.newBuilder()
                .setStep(RecordStep.CALL_FUNCTION)
                .setFunction(parameters.getOrDefault(FUNCTION_ARN, ""))
                .setRoleArn(parameters.getOrDefault(ROLE, ""))
                .setIntervalSeconds(number(parameters, INTERVAL, "60").intValue())
                .setBatchBytes(number(parameters, SIZE, "1")
                        .multiply(MIB)
                        .setScale(0, RoundingMode.CEILING)
                        .intValue());
        if (parameters.containsKey(RETRIES)) {
            function.setRetries(number(parameters, RETRIES, "").intValue());
        }
        return function.build();
    }

    private static BigDecimal number(Map<String, String> parameters, String name, String usual) {
        String text = parameters.getOrDefault(name, usual);
        try {
            BigDecimal number = new BigDecimal(text.strip());
            if (number.signum() >= 0 && number.compareTo(MAX) <= 0) {
                return number;
            }
        } catch (NumberFormatException notOne) {
            // refused below
        }
        throw Failures.invalid(name + " '" + text + "' is not a number from 0 to " + MAX + ".");
    }

    private static RecordProcessor split(Map<String, String> parameters) {
        String kind = parameters.getOrDefault(SUB_RECORDS, "");
        if (kind.equals("JSON")) {
            return made(RecordStep.SPLIT_JSON, ByteString.EMPTY);
        }
        if (!kind.equals("DELIMITED")) {
            throw Failures.invalid(SPLIT + " needs " + SUB_RECORDS + " JSON or DELIMITED, not '" + kind + "'.");
        }
        try {
            byte[] delimiter = Base64.getDecoder().decode(parameters.getOrDefault(DELIMITER, ""));
            if (delimiter.length > 0) {
                return made(RecordStep.SPLIT_DELIMITED, ByteString.copyFrom(delimiter));
            }
        } catch (IllegalArgumentException notBase64) {
            // refused below
        }
        throw Failures.invalid(SPLIT + " needs a " + DELIMITER + " in base64, such as IyMjIw== for ####.");
    }

    private static RecordProcessor made(RecordStep step, ByteString delimiter) {
        return RecordProcessor.newBuilder()
                .setStep(step)
                .setDelimiter(delimiter)
                .build();
    }

    /** Files of settings have a line feed as two characters. */
    private static ByteString unescaped(String text) {
        return ByteString.copyFromUtf8(
                text.replace("\\n", "\n").replace("\\r", "\r").replace("\\t", "\t"));
    }

    private static String escaped(ByteString delimiter) {
        return delimiter
                .toStringUtf8()
                .replace("\n", "\\n")
                .replace("\r", "\\r")
                .replace("\t", "\\t");
    }

    /** A processor as callers read it. */
    static ObjectNode tree(RecordProcessor processor) {
        ByteString delimiter = processor.getDelimiter();
        return switch (processor.getStep()) {
            case APPEND_DELIMITER ->
                tree(APPEND, delimiter.isEmpty() ? Map.of() : Map.of(DELIMITER, escaped(delimiter)));
            case SPLIT_JSON -> tree(SPLIT, Map.of(SUB_RECORDS, "JSON"));
            case SPLIT_DELIMITED -> {
                Map<String, String> parameters = new LinkedHashMap<>();
                parameters.put(SUB_RECORDS, "DELIMITED");
                parameters.put(DELIMITER, Base64.getEncoder().encodeToString(delimiter.toByteArray()));
                yield tree(SPLIT, parameters);
            }
            case DECOMPRESS_GZIP -> tree(DECOMPRESS, Map.of(FORMAT, "GZIP"));
            case EXTRACT_LOG_MESSAGES -> tree(LOGS, Map.of(EXTRACTION, Boolean.toString(!processor.getDisabled())));
            case CALL_FUNCTION -> {
                Map<String, String> parameters = new LinkedHashMap<>();
                parameters.put(FUNCTION_ARN, processor.getFunction());
                if (processor.hasRetries()) {
                    parameters.put(RETRIES, Integer.toString(processor.getRetries()));
                }
                if (!processor.getRoleArn().isEmpty()) {
                    parameters.put(ROLE, processor.getRoleArn());
                }
                // Five places are coarser than a byte, so what callers have given comes back.
                parameters.put(
                        SIZE,
                        BigDecimal.valueOf(processor.getBatchBytes())
                                .divide(MIB, 5, RoundingMode.HALF_UP)
                                .stripTrailingZeros()
                                .toPlainString());
                parameters.put(INTERVAL, Integer.toString(processor.getIntervalSeconds()));
                yield tree(FUNCTION, parameters);
            }
            case EXTRACT_KEYS -> {
                Map<String, String> parameters = new LinkedHashMap<>();
                parameters.put(QUERY, processor.getQuery());
                parameters.put(ENGINE, JQ);
                yield tree(KEYS, parameters);
            }
            case RECORD_STEP_UNSPECIFIED, UNRECOGNIZED ->
                throw Failures.internal("the delivery has a processor from a newer version; upgrade this server");
        };
    }

    private static ObjectNode tree(String type, Map<String, String> parameters) {
        ObjectNode tree = NamedOperation.output().put("Type", type);
        var list = tree.putArray("Parameters");
        parameters.forEach(
                (name, value) -> list.addObject().put("ParameterName", name).put("ParameterValue", value));
        return tree;
    }
}
