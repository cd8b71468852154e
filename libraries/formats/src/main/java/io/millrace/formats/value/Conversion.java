package io.millrace.formats.value;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Converts the values of records to those of one column. Thread-safe. */
public interface Conversion {

    /** Returns the column's value, or null if it has none. */
    @Nullable Object convert(JsonNode value, ValueBudget budget) throws MisfitException;

    /** Returns a conversion that applies a function to every result but null. */
    default Conversion then(UnaryOperator<Object> function) {
        return (value, budget) -> {
            Object converted = convert(value, budget);
            return converted == null ? null : function.apply(converted);
        };
    }
}
