package io.millrace.formats.value;

import com.fasterxml.jackson.databind.node.TextNode;

/** A value of a Protobuf enum. A text column gets its name, and a numeric column its number. */
public final class Symbol extends TextNode {
    private static final long serialVersionUID = 1;

    private final int number;

    public Symbol(String name, int number) {
        super(name);
        this.number = number;
    }

    public int number() {
        return number;
    }
}
