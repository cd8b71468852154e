package io.millrace.flink.values;

/** A field of a generated schema. Its value stands alone, or is the only one in a list or an object. */
record SampleField(int number, ValueKind kind, Shape shape, boolean isRenamed) {
    enum Shape {
        PLAIN,
        LIST,
        OBJECT
    }

    String name() {
        return (isRenamed ? "g" : "f") + number;
    }

    /** Puts a text into the pattern for the field's shape. */
    String shaped(String text, String list, String object) {
        return switch (shape) {
            case PLAIN -> text;
            case LIST -> list.replace("?", text);
            case OBJECT -> object.replace("?", text);
        };
    }
}
