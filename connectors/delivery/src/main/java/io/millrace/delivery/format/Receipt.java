package io.millrace.delivery.format;

/**
 * What became of the records of a request.
 *
 * @param left what must be given again; empty: nothing
 * @param refused lines for the bucket, with what is never taken
 * @param refusedCount how many those are
 * @param problem why records are left, as a sentence for the user; empty if none are
 */
public record Receipt(ObjectBytes left, ObjectBytes refused, long refusedCount, String problem) {}
