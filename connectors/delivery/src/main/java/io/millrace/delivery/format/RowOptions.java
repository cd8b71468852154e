package io.millrace.delivery.format;

import io.millrace.client.RecordEnvelope;
import io.millrace.formats.value.ValueBudget;
import io.millrace.proto.api.v1.DeliverySpec;

/**
 * How records become rows, apart from the columns.
 *
 * @param expectsAllMembers whether a member without a column is a loss, as it is when a subject gives the columns
 */
public record RowOptions(RecordEnvelope envelope, boolean expectsAllMembers, Losses losses) {
    public static final RowOptions DEFAULT = new RowOptions(RecordEnvelope.AUTO, false, Losses.IGNORED);

    /** @throws IllegalArgumentException if this version does not know the delivery's envelope */
    public static RecordEnvelope envelope(DeliverySpec spec) {
        return switch (spec.getEnvelope()) {
            case ENVELOPE_AUTO -> RecordEnvelope.AUTO;
            case ENVELOPE_NONE -> RecordEnvelope.NONE;
            case ENVELOPE_CONNECT -> RecordEnvelope.CONNECT;
            case ENVELOPE_DEBEZIUM -> RecordEnvelope.DEBEZIUM;
            case UNRECOGNIZED ->
                throw new IllegalArgumentException(
                        "this server's version does not support the envelope; upgrade the server");
        };
    }

    /** Returns the budget for one row. */
    public ValueBudget newBudget() {
        return new ValueBudget(expectsAllMembers);
    }

    /** Counts the losses of a row that was converted. */
    public void report(ValueBudget budget) {
        budget.losses().forEach(losses::add);
    }
}
