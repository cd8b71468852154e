package io.millrace.delivery.shard;

import io.millrace.delivery.format.Compression;

/**
 * An object that a range has beside those of its destination. It stands in stored plans: members are only ever added.
 *
 * @param bucket where it goes
 * @param key its name
 * @param compression how it is compressed
 */
record ObjectPlan(String bucket, String key, Compression compression) {}
