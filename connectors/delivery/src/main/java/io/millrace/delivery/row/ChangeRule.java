package io.millrace.delivery.row;

import io.millrace.client.ConsumerRecord;
import io.millrace.formats.value.Change;
import io.millrace.formats.value.MisfitException;

/** What a destination does with each change before it becomes a row. Thread-safe. */
public interface ChangeRule {
    ChangeRule NONE = (change, record) -> change;

    /** Returns the change to write. */
    Change apply(Change change, ConsumerRecord record) throws MisfitException;
}
