package io.millrace.delivery.format;

/**
 * What became of the records of a request.
 *
 * @param left what must be given again; empty: nothing
 * @param refused lines for the bucket, with what is never taken
 * @param refusedCount how many those are
 * @param problem of the first that is left; empty: there is none
 */
public record Receipt(ObjectBytes left, ObjectBytes refused, long refusedCount, String problem) {}
