package io.millrace.registry;

import io.millrace.common.auth.ConnectionQuota;
import io.millrace.common.metadata.MetadataImage;
import java.util.function.Supplier;

/**
 * What the port needs from its server to write records.
 *
 * @param image the latest metadata that the server knows, by which records are assigned to shards
 * @param connections opens a share in the users' quotas of connections, in which each write counts while it is in progress
 */
public record WriteContext(WriteAccess access, Supplier<MetadataImage> image, Supplier<ConnectionQuota> connections) {}
