package io.millrace.client;

/**
 * Describes the password of a user for one mechanism, without anything secret.
 *
 * @param user the name of the user, without the {@code user/} prefix
 * @param mechanism {@code SCRAM-SHA-256} or {@code SCRAM-SHA-512}
 * @param iterations how often the password is hashed
 */
public record PasswordDescription(String user, String mechanism, int iterations) {}
