package io.millrace.node.store.files;

/** The disk did not answer a read, for another reason than corrupt bytes. */
public final class UnreadableStoreException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public UnreadableStoreException(String message, Throwable cause) {
        super(message, cause);
    }
}
