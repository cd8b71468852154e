package io.millrace.controller.topic.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Outcome.Refused;
import io.millrace.controller.command.Stamp;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.RejectTopicCommand;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The topics whose explicit creation was rejected. Frameworks log such a rejection and go on, and their first record would
 * otherwise create the topic with defaults that can delete its data. They are stored as definitions. Pure.
 */
public final class RejectedTopics {
    /** Beyond this number, the oldest rejection is forgotten. */
    public static final int MAX_TOPICS = 1000;

    private static final String KIND = "rejected-topic";

    private RejectedTopics() {}

    /** Returns the refusal of an automatic creation, given why the explicit one was rejected. */
    public static Refused refusal(String name, String reason) {
        return new Refused(
                ErrorCode.RESOURCE_NOT_FOUND,
                "Topic " + name + " must be created explicitly, because an attempt to do so was rejected: " + reason);
    }

    static Optional<Refused> check(MetadataImage image, String name) {
        return image.definitions().find(KIND, name).map(rejected -> refusal(name, rejected.getStageReason()));
    }

    static Outcome remember(MetadataImage image, Stamp stamp, RejectTopicCommand command) {
        if (image.stream(command.getName())
                .filter(it -> it.status() != StreamStatus.DELETING)
                .isPresent()) {
            return Outcome.UNCHANGED;
        }
        List<MetadataRecord> records = new ArrayList<>();
        List<DefinitionState> all = image.definitions().of(KIND);
        if (all.size() >= MAX_TOPICS && check(image, command.getName()).isEmpty()) {
            all.stream()
                    .min(Comparator.comparingLong(DefinitionState::getUpdatedMillis))
                    .ifPresent(oldest -> records.add(MetadataRecords.definitionGone(KIND, oldest.getName())));
        }
        records.add(MetadataRecords.definition(DefinitionState.newBuilder()
                .setKind(KIND)
                .setName(command.getName())
                .setUpdatedMillis(stamp.nowMillis())
                .setStageReason(command.getReason())
                .build()));
        return Outcome.done(records);
    }

    /** Returns the record that forgets a rejection, if there is one. */
    static Optional<MetadataRecord> forget(MetadataImage image, String name) {
        return image.definitions().find(KIND, name).map(rejected -> MetadataRecords.definitionGone(KIND, name));
    }
}
