package io.millrace.delivery.function;

/** A transformation has responded, but not with one result for each of its records. */
public final class WrongResponseException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final String code;

    WrongResponseException(String code, String problem) {
        super("the function's response " + problem);
        this.code = code;
    }

    /** Returns Firehose's error code. */
    public String code() {
        return code;
    }
}
