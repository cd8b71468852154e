package io.millrace.common.error;

/** The cause of an error, which determines its log level and whether it triggers alerts. */
public enum Blame {
    /** The caller sent an invalid request. */
    CALLER,
    /** The service failed. */
    SERVICE,
    /** Demand exceeded the provisioned or available capacity. */
    CAPACITY
}
