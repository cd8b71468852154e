package io.millrace.controller.coordination;

import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.proto.storage.v1.CoordinationEntry;
import java.util.Optional;

/** The replicated log as the coordinator needs it. */
public interface CoordinationLog {

    /** State of consumer groups, as applied here. */
    CoordinationState state();

    /** Metadata, as applied here. */
    MetadataImage image();

    /** Returns why the state must not grow at the moment, or empty if it may. */
    default Optional<String> lackOfMemory() {
        return Optional.empty();
    }

    /** Is called when a write is rejected because too many wait for this log. */
    default void noteFullQueue() {}

    /** Throws an error of the Kafka protocol if a group does not exist and there is no memory for it. */
    default void requireRoomForKafkaGroup(String name, GroupError error) {
        Optional<String> shortage = lackOfMemory();
        if (shortage.isPresent() && state().kafkaGroups().group(name).isEmpty()) {
            throw error.because(shortage.get());
        }
    }

    /**
     * Puts a command in the log. The answer comes on the coordinator's thread, once the command is applied here or has failed;
     * never before this call returns.
     */
    void propose(CoordinationEntry command, Decision decision);

    /** Hears what became of a command. */
    interface Decision {

        /** It is applied. */
        void decided(CoordinationOutcome outcome);

        /** It is not in the log, or nobody knows. */
        void failed(MillraceException reason);
    }
}
