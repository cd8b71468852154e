package io.millrace.chaos.answers;

import java.util.List;

/**
 * What an application was told about one record, or about all records of a transaction.
 *
 * @param idempotent whether the client promises that its retries store nothing twice
 */
public record Answer(String application, boolean idempotent, List<Sent> records, Told told) {}
