package io.millrace.client;

import java.time.Instant;
import java.util.Optional;

/**
 * What keeps the records of a stream beyond its configured limits.
 *
 * @param graceEnd until when the former limits apply after a change that makes more records expire; empty if they do not
 */
public record RetentionDescription(Optional<Instant> graceEnd) {}
