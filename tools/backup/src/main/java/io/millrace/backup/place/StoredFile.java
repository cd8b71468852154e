package io.millrace.backup.place;

/**
 * A file of a backup.
 *
 * @param name relative to the backup, with '/'
 * @param bytes size
 * @param sha256 hash in hex
 */
public record StoredFile(String name, long bytes, String sha256) {}
