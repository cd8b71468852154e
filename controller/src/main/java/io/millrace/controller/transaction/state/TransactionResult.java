package io.millrace.controller.transaction.state;

import io.millrace.controller.kafkagroup.state.CommandResult;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.proto.storage.v1.TransactionState;

/**
 * The result of one command about a transaction.
 *
 * @param command whether it was accepted, and the result for each of its offsets
 * @param state the ID's state after an accepted command; the default instance if there is none
 */
public record TransactionResult(CommandResult command, TransactionState state) {
    public boolean isAccepted() {
        return command.error() == GroupError.NONE;
    }

    /** Returns the exception for a command that was not accepted. */
    public GroupException rejection() {
        return command.error().because(command.message());
    }
}
