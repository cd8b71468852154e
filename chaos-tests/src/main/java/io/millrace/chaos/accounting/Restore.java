package io.millrace.chaos.accounting;

/**
 * The replacement of the cluster by a backup.
 *
 * @param time a moment after the last activity of the lost cluster, and before the first of the restored one
 */
public record Restore(long backupBegan, long backupEnded, long time) {}
