package io.millrace.node.sharestate;

import io.millrace.node.shard.OffsetRange;

/** What a consumer says about some consecutive records. */
public record Acknowledgment(OffsetRange offsets, Type type) {
    /** A released record is delivered again, a rejected one is discarded, and a renewed one stays locked. */
    public enum Type {
        ACCEPT,
        RELEASE,
        REJECT,
        RENEW
    }
}
