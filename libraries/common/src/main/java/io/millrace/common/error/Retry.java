package io.millrace.common.error;

/** Indicates whether and how a client should retry a rejected request. */
public enum Retry {
    /** Do not retry, because the same request would be rejected again. */
    NEVER,
    /** Retry after a backoff with jitter, because the same request may succeed later. */
    BACKOFF,
    /** Retry immediately on another server or with a newer shard map. */
    REDIRECT
}
