package io.millrace.chaos.answers;

/**
 * A record that an application has handed to its client.
 *
 * @param id a number that is unique in the history, and that grows with each record of a key
 * @param partition the partition that a Kafka client was given; other clients go by the key
 * @param key a key that only one producer uses, and only in one partition
 * @param time a moment before the client got the record
 */
public record Sent(int id, String stream, int partition, String key, long time) {}
