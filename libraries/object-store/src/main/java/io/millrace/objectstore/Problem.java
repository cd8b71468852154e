package io.millrace.objectstore;

/** The cause of an {@link ObjectStoreException}. */
public enum Problem {
    /** The root directory of a directory store does not exist. */
    NO_DIRECTORY,
    /** The bucket or container does not exist. */
    NO_BUCKET,
    /** The bucket is in another region than the configured one. */
    OTHER_REGION,
    /** No region is configured. */
    NO_REGION,
    /** The object is in an archive storage class, such as Amazon S3 Glacier. */
    ARCHIVED,
    /** The store does not accept the credentials. */
    BAD_CREDENTIALS,
    /** No credentials are configured. */
    NO_CREDENTIALS,
    /** The store rejects signatures because the local clock is wrong. */
    WRONG_CLOCK,
    /** The credentials lack a permission. */
    DENIED,
    /** The store is unreachable or does not respond. */
    NO_RESPONSE,
    /** The store is overloaded or has failed internally, so the same request may succeed later. */
    BUSY,
    /** A retention period or a hold forbids deleting or replacing the object. */
    LOCKED,
    /** Any other failure, which only the message describes. */
    OTHER;

    private static final int REQUEST_TIMEOUT = 408;
    private static final int TOO_MANY_REQUESTS = 429;
    private static final int INTERNAL_ERROR = 500;
    private static final int NOT_IMPLEMENTED = 501;
    private static final int GATEWAY_TIMEOUT = 504;

    /** Classifies a rejection of which only the HTTP status is understood. */
    static Problem ofStatus(int status) {
        boolean ofServer = status >= INTERNAL_ERROR && status <= GATEWAY_TIMEOUT && status != NOT_IMPLEMENTED;
        return ofServer || status == REQUEST_TIMEOUT || status == TOO_MANY_REQUESTS ? BUSY : OTHER;
    }
}
