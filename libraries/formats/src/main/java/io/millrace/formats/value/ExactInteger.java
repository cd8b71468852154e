package io.millrace.formats.value;

import com.fasterxml.jackson.databind.node.LongNode;

/** An integer in a union, which must not be rounded because its column also holds the fractions of another branch. */
public final class ExactInteger extends LongNode {
    private static final long serialVersionUID = 1;

    public ExactInteger(long value) {
        super(value);
    }
}
