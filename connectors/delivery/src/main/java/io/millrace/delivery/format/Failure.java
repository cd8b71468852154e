package io.millrace.delivery.format;

/**
 * Why records were not taken.
 *
 * @param attempts how often they were given
 * @param code of the last failure, for programs
 * @param message of the last failure, for people
 * @param endMillis when that was
 */
public record Failure(int attempts, String code, String message, long endMillis) {}
