package io.millrace.flink.values;

/** A field of a generated schema. Its value stands alone, or is the only one in a list, an object or a map. */
record SampleField(int number, ValueKind kind, Shape shape, boolean isRenamed) {
    enum Shape {
        PLAIN,
        LIST,
        OBJECT,
        MAP,
        /** The second of two equal records in an Avro union, or a member of a oneof. JSON has a plain object. */
        UNION
    }

    String name() {
        return (isRenamed ? "g" : "f") + number;
    }

    /** Puts a text into the pattern for the field's shape. */
    String shaped(String text, String list, String object, String map) {
        return switch (shape) {
            case PLAIN -> text;
            case LIST -> list.replace("?", text);
            case MAP -> map.replace("?", text);
            case OBJECT, UNION -> object.replace("?", text);
        };
    }
}
