package io.millrace.client;

import io.millrace.common.record.SequenceNumber;
import java.util.OptionalInt;

/**
 * A range of records that a previous holder of the shard prepared with {@link ShardProcessor.Checkpointer#prepare} and
 * may not have finished. The range starts with the first record that the new holder receives.
 *
 * @param sequenceNumber the position of the last stored record in the range
 * @param subSequenceNumber the index of the last included user record if that stored record is an aggregate, or empty
 *     if the range includes all of its user records
 * @param state the state that the previous holder left for its successor; the array belongs to the application
 */
@SuppressWarnings("ArrayRecordComponent") // The state is opaque to the client and is never compared.
public record PreparedRange(SequenceNumber sequenceNumber, OptionalInt subSequenceNumber, byte[] state) {

    /**
     * {@return whether this range includes the given record}
     *
     * @param record a record that was delivered to the holder of the shard
     */
    public boolean includes(ConsumerRecord record) {
        int order = record.sequenceNumber().compareTo(sequenceNumber);
        return order < 0 || (order == 0 && record.subSequenceNumber() <= subSequenceNumber.orElse(Integer.MAX_VALUE));
    }
}
