package io.millrace.agent.record;

/** A record cannot be converted. The message gives the reason and does not quote the record. */
public final class ConversionException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    ConversionException(String reason) {
        super(reason, null, false, false); // no stack trace: every record of a file may cause one
    }
}
