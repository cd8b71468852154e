package io.millrace.controller.kafkagroup.state;

import java.util.List;

/**
 * The result of one command about a Kafka group.
 *
 * @param error of the command as a whole
 * @param message explains the error
 * @param offsets the result for each offset of an accepted command, in order
 */
public record CommandResult(GroupError error, String message, List<GroupError> offsets) {

    public CommandResult {
        offsets = List.copyOf(offsets);
    }
}
