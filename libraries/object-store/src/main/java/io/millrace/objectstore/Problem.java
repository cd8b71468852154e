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
    /** Any other failure, which only the message describes. */
    OTHER
}
