package io.millrace.query;

/** An error of the query language, which {@code try} catches. */
final class RaisedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final transient Object value;

    /** @param value what {@code catch} gets; usually a message */
    RaisedException(Object value) {
        super(null, null, false, false);
        this.value = value;
    }

    Object value() {
        return value;
    }
}
