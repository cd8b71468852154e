package io.millrace.common.metadata;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * One of Kafka's topic configs, with the values that Millrace accepts.
 *
 * @param name Kafka's name
 * @param type the type of its values
 * @param defaultValue the value of a topic that does not set it
 * @param accepts tests a normalized value of the right type
 * @param expected completes "it must be ..." in the message about a value that is not accepted
 * @param description what the config does in Millrace
 */
public record TopicConfig(
        String name,
        ValueType type,
        String defaultValue,
        Predicate<String> accepts,
        String expected,
        String description) {
    private static final int MAX_QUOTED = 100;

    /** The types of values, named as in Kafka. */
    public enum ValueType {
        BOOLEAN,
        STRING,
        INT,
        LONG,
        DOUBLE,
        LIST
    }

    /**
     * Returns a value in the form in which it is stored.
     *
     * @throws MillraceException VALIDATION if the value is not accepted
     */
    public String checked(String value) {
        return checked("topic", value);
    }

    /** Checks the value for a kind of resource, because group configs have the same form. */
    String checked(String resource, String value) {
        return normalized(value.strip())
                .filter(accepts)
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.VALIDATION,
                        "Invalid value '" + value.substring(0, Math.min(value.length(), MAX_QUOTED)) + "' for the "
                                + resource + " config " + name + ": it must be " + expected + "."));
    }

    /** Returns the elements of a value of the type {@link ValueType#LIST}, each once. */
    public static List<String> elements(String value) {
        return Arrays.stream(value.split(",", -1))
                .map(String::strip)
                .filter(element -> !element.isEmpty())
                .distinct()
                .toList();
    }

    private Optional<String> normalized(String value) {
        try {
            return switch (type) {
                case BOOLEAN -> Optional.of(value.toLowerCase(Locale.ROOT)).filter(List.of("true", "false")::contains);
                case STRING -> Optional.of(value);
                case INT -> Optional.of(Integer.toString(Integer.parseInt(value)));
                case LONG -> Optional.of(Long.toString(Long.parseLong(value)));
                case DOUBLE -> Optional.of(Double.toString(Double.parseDouble(value)));
                case LIST -> Optional.of(String.join(",", elements(value)));
            };
        } catch (NumberFormatException e) {
            return Optional.empty();
        }
    }
}
