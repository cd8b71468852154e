package io.millrace.formats.value;

import com.fasterxml.jackson.databind.node.LongNode;

/** An integer that must not be rounded, although a later version or another branch of its schema gives it a floating-point column. */
public final class ExactInteger extends LongNode {
    private static final long serialVersionUID = 1;

    public ExactInteger(long value) {
        super(value);
    }
}
