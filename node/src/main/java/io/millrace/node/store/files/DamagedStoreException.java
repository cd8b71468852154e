package io.millrace.node.store.files;

/** Bytes on disk do not match their checksums. Found by a reader; what was read is not handed out. */
public final class DamagedStoreException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public DamagedStoreException(String message) {
        super(message);
    }

    public DamagedStoreException(String message, Throwable cause) {
        super(message, cause);
    }
}
