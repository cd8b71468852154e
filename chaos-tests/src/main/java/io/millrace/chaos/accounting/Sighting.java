package io.millrace.chaos.accounting;

/**
 * One appearance of a record in an output.
 *
 * @param position its sequence number, or empty if the output shows none
 */
public record Sighting(int id, int checksum, String position, long time) {}
