package io.millrace.common.metadata;

/** The status of a stream (Kinesis {@code StreamStatus}). */
public enum StreamStatus {
    /** The stream is being created. */
    CREATING,
    /** The stream is being deleted. */
    DELETING,
    /** The stream is ready for use. */
    ACTIVE,
    /** The stream is being changed, for example by resharding. */
    UPDATING
}
