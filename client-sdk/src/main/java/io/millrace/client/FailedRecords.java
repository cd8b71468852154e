package io.millrace.client;

/**
 * The number of undelivered records in the error output of a delivery.
 *
 * @param count the records that were found
 * @param isLowerBound whether there may be more, because servers read only the latest error objects
 */
public record FailedRecords(long count, boolean isLowerBound) {}
