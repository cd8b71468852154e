package io.millrace.client;

import java.time.Instant;

/**
 * An access key that signs Kinesis protocol requests. The description does not include the secret.
 *
 * @param id the public ID of the key
 * @param description the purpose of the key; may be empty
 * @param created the creation time
 */
public record AccessKeyDescription(String id, String description, Instant created) {}
