package io.millrace.formats.value;

import com.fasterxml.jackson.databind.node.DecimalNode;
import java.math.BigDecimal;

/** A number of a JSON Schema record whose digits must all read back, although the schema may give it a floating-point column. */
public final class ExactDecimal extends DecimalNode {
    private static final long serialVersionUID = 1;

    public ExactDecimal(BigDecimal value) {
        super(value);
    }
}
