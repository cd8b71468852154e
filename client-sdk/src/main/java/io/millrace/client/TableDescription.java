package io.millrace.client;

/**
 * The state of a delivery's Iceberg table, as the servers have last seen it.
 *
 * @param dataFiles the number of data files in the current snapshot
 * @param deleteFiles the number of its delete files and deletion vectors
 * @param compactionFailure why files cannot be merged, or an empty string if they can
 * @param warning an empty string unless the table is getting too large for its primary key
 */
public record TableDescription(long dataFiles, long deleteFiles, String compactionFailure, String warning) {}
