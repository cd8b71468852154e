package io.millrace.cli.terminal;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/** Writes maps, lists, strings and numbers as JSON, members in the order in which they were put. */
public final class Json {

    /** Loaded on first use: a command that prints a table should not wait for Jackson. */
    private static final class Writers {
        static final ObjectWriter COMPACT = new ObjectMapper().writer();
        static final ObjectWriter PRETTY = COMPACT.withDefaultPrettyPrinter();

        static String write(ObjectWriter writer, Object value) {
            try {
                return writer.writeValueAsString(value);
            } catch (JsonProcessingException e) {
                throw new IllegalStateException("maps, lists, strings and numbers can always be written", e);
            }
        }
    }

    private Json() {}

    /** An object to be filled. */
    public static Map<String, Object> object() {
        return new LinkedHashMap<>();
    }

    /**
     * Returns the components of a record in their order, as an object to which the caller may add. An empty optional is left out, an
     * instant is in ISO 8601, and a map is sorted. A duration is in milliseconds: {@code delay} becomes {@code delayMillis}, and
     * {@code sinceHeartbeat} becomes {@code millisSinceHeartbeat}. Scripts read these names, so the record must not rename a component.
     */
    public static Map<String, Object> of(Record record) {
        return of(record, Map.of());
    }

    /** @param ifEmpty the values that stand in for empty optionals, by the names of their components */
    public static Map<String, Object> of(Record record, Map<String, ?> ifEmpty) {
        Map<String, Object> json = object();
        for (RecordComponent component : record.getClass().getRecordComponents()) {
            String name = component.getName();
            read(record, component)
                    .or(() -> Optional.ofNullable(ifEmpty.get(name)))
                    .ifPresent(value -> json.put(value instanceof Duration ? inMillis(name) : name, plain(value)));
        }
        return json;
    }

    private static Optional<Object> read(Record record, RecordComponent component) {
        try {
            Object value = component.getAccessor().invoke(record);
            if (value instanceof OptionalLong number) {
                return number.isPresent() ? Optional.of(number.getAsLong()) : Optional.empty();
            }
            return value instanceof Optional<?> optional ? optional.map(Object.class::cast) : Optional.of(value);
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(record.getClass() + " must be public", e);
        }
    }

    private static String inMillis(String name) {
        return name.startsWith("since") ? name.replaceFirst("since", "millisSince") : name + "Millis";
    }

    private static Object plain(Object value) {
        if (value instanceof Record record) {
            return of(record);
        }
        if (value instanceof List<?> list) {
            return list.stream().map(Json::plain).toList();
        }
        if (value instanceof Map<?, ?> map) {
            return new TreeMap<>(map);
        }
        if (value instanceof Duration duration) {
            return duration.toMillis();
        }
        return value instanceof Instant ? value.toString() : value;
    }

    public static String pretty(Object value) {
        return Writers.write(Writers.PRETTY, value);
    }

    /** On one line. */
    public static String line(Object value) {
        return Writers.write(Writers.COMPACT, value);
    }
}
