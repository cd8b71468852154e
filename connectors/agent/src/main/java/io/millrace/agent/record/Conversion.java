package io.millrace.agent.record;

/** Converts the text of a record. Implementations are pure. */
public interface Conversion {

    /**
     * Converts a record.
     *
     * @param record the text without its final line ending
     * @param nowMillis the current time since the epoch
     * @throws ConversionException if the record does not have the expected form
     */
    String convert(String record, long nowMillis);
}
