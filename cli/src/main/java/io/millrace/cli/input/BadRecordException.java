package io.millrace.cli.input;

/** A line of input that cannot become a record; the message continues a sentence that begins with the line. */
public final class BadRecordException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final boolean hasFix;

    public BadRecordException(String problem) {
        super(problem);
        hasFix = false;
    }

    /** @param fix what to do about it */
    public BadRecordException(String problem, String fix) {
        super(problem + "; " + fix);
        hasFix = true;
    }

    /** Whether the message says what to do about it. */
    public boolean hasFix() {
        return hasFix;
    }
}
