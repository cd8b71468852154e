package io.millrace.client;

import java.time.Instant;

/**
 * A registered consumer (enhanced fan-out).
 *
 * @param stream the name of the stream
 * @param name the name of the consumer
 * @param status the status: CREATING, DELETING or ACTIVE
 * @param created the creation time
 */
public record ConsumerDescription(String stream, String name, String status, Instant created) {}
