package io.millrace.common.tls;

/** The contents of a file are not whole; the message goes on behind the file's name. */
final class DamagedException extends Exception {

    private static final long serialVersionUID = 1L;

    DamagedException(String problem) {
        super(problem);
    }
}
