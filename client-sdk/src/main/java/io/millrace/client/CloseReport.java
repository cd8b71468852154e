package io.millrace.client;

import io.millrace.common.record.UserRecord;
import java.util.List;

/**
 * The records that had no result when a producer was closed. To save or resend them, use {@link #notStoredRecords} and
 * {@link #outcomeUnknownRecords}. The other two lists have no headers, binary keys or null values.
 *
 * @param notStored the partition keys and data of {@code notStoredRecords}
 * @param outcomeUnknown the partition keys and data of {@code outcomeUnknownRecords}
 * @param notStoredRecords the records that were definitely not stored, in send order within each shard
 * @param outcomeUnknownRecords the records that were in flight and may have been stored
 */
public record CloseReport(
        List<UserRecord> notStored,
        List<UserRecord> outcomeUnknown,
        List<SentRecord> notStoredRecords,
        List<SentRecord> outcomeUnknownRecords) {

    /**
     * Creates a report, copying the lists.
     *
     * @param notStored the partition keys and data of {@code notStoredRecords}
     * @param outcomeUnknown the partition keys and data of {@code outcomeUnknownRecords}
     * @param notStoredRecords the records that were definitely not stored, in send order within each shard
     * @param outcomeUnknownRecords the records that were in flight and may have been stored
     */
    public CloseReport {
        notStored = List.copyOf(notStored);
        outcomeUnknown = List.copyOf(outcomeUnknown);
        notStoredRecords = List.copyOf(notStoredRecords);
        outcomeUnknownRecords = List.copyOf(outcomeUnknownRecords);
    }

    /**
     * Creates a report of whole records.
     *
     * @param notStored the records that were definitely not stored, in send order within each shard
     * @param outcomeUnknown the records that were in flight and may have been stored
     * @return the report
     */
    public static CloseReport of(List<SentRecord> notStored, List<SentRecord> outcomeUnknown) {
        return new CloseReport(reduced(notStored), reduced(outcomeUnknown), notStored, outcomeUnknown);
    }

    private static List<UserRecord> reduced(List<SentRecord> records) {
        return records.stream()
                .map(record -> new UserRecord(
                        record.partitionKey(), record.explicitHashKey().orElse(null), record.data()))
                .toList();
    }

    /** {@return {@code true} if every record had a result before the producer was closed} */
    public boolean isClean() {
        return notStored.isEmpty() && outcomeUnknown.isEmpty();
    }

    /** {@return the number of records without a result} */
    public int records() {
        return notStored.size() + outcomeUnknown.size();
    }
}
