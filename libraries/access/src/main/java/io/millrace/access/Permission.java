package io.millrace.access;

/**
 * What a call needs to be allowed.
 *
 * @param action such as {@code kinesis:PutRecord}
 * @param resource ARN of what it touches, or {@code *}
 */
public record Permission(String action, String resource) {}
