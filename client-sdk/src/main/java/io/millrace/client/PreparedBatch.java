package io.millrace.client;

/**
 * A batch that a {@link BatchProducer} has prepared but not yet sent.
 *
 * @param records the number of records that the batch contains, counted from the start of the supplied list
 * @param bytes the serialized batch, which must be kept until it is sent; the array is not copied and must not be
 *     modified
 */
@SuppressWarnings("ArrayRecordComponent") // Batches are passed on once and never compared.
public record PreparedBatch(int records, byte[] bytes) {}
