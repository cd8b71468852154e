package io.millrace.controller.delivery.command;

import io.millrace.common.auth.Callers;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.function.Functions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.queue.Queues;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Response;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.StopDefinitionCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * A delivery or function runs for its author, who last created, updated or resumed it. It is paused when the author is deleted or
 * denied reading its source. One from before feature level 11, or from a caller without an identity, has no author. Pure.
 */
public final class Authors {

    private static final int MAX_NAMED = 20;
    private static final String FIX = ". Whoever may read its source can resume it, and then is its author.";

    private Authors() {}

    /** Returns a command that also makes its caller the author of the definition. */
    public static MetadataEntry by(Caller caller, MetadataEntry command, MetadataImage image) {
        return image.cluster().allows(FeatureLevels.COPY_ORIGINS)
                ? command.toBuilder()
                        .setAuthor(caller.toBuilder().clearSessionToken())
                        .build()
                : command;
    }

    /** Adds what the outcome of any command means for authors. */
    public static Outcome follow(MetadataImage image, MetadataEntry entry, Outcome outcome) {
        if (!(outcome instanceof Outcome.Accepted accepted) || !(entry.hasDeleteIdentity() || entry.hasAuthor())) {
            return outcome;
        }
        List<MetadataRecord> records = new ArrayList<>(accepted.records());
        if (entry.hasDeleteIdentity()) {
            running(image)
                    .filter(it -> it.getAuthor().getPrincipal().equals(entry.getDeleteIdentity()))
                    .forEach(it -> records.add(paused(it, "was deleted")));
        } else if (accepted.response() instanceof Response.Defined defined) {
            Caller author = entry.getAuthor();
            DefinitionState.Builder next = defined.definition().toBuilder().clearAuthor();
            if (Callers.isKnown(author) && !Callers.isServer(author)) {
                next.setAuthor(author);
            }
            if (!next.build().equals(defined.definition())) {
                records.add(MetadataRecords.definition(next.build()));
            }
        }
        return new Outcome.Accepted(records, accepted.response());
    }

    /**
     * Returns the commands that pause the definitions of denied authors.
     *
     * @param isDenied whether a caller is denied reading a stream, or the queue that it stores
     */
    public static List<MetadataEntry> due(MetadataImage image, BiPredicate<Caller, String> isDenied) {
        return running(image)
                .flatMap(it -> source(image, it)
                        .filter(stream -> isDenied.test(it.getAuthor(), stream))
                        .map(stream -> MetadataEntry.newBuilder()
                                .setStopDefinition(StopDefinitionCommand.newBuilder()
                                        .setKind(it.getKind())
                                        .setName(it.getName())
                                        .setId(it.getId())
                                        .setAuthor(it.getAuthor())
                                        .setStreamName(stream))
                                .build())
                        .stream())
                .toList();
    }

    /** A late command stops neither a later definition of the name, nor one that has been taken over. */
    public static Outcome handleStop(MetadataImage image, StopDefinitionCommand command) {
        return image.definitions()
                .find(command.getKind(), command.getName())
                .filter(it -> isRunning(it)
                        && it.getId().equals(command.getId())
                        && it.getAuthor().equals(command.getAuthor()))
                .map(it -> Outcome.done(paused(it, "is denied reading " + command.getStreamName())))
                .orElse(Outcome.UNCHANGED);
    }

    /** Returns a sentence about each definition that is paused because of its author. Users give no reason when they pause one. */
    public static List<String> stopped(MetadataImage image) {
        return image.definitions().byKey().values().stream()
                .filter(it -> it.getStage() == DefinitionStage.DEFINITION_STAGE_PAUSED
                        && !it.getStageReason().isEmpty())
                .limit(MAX_NAMED)
                .map(it -> "The " + it.getKind() + " " + it.getName() + " has stopped. " + it.getStageReason())
                .toList();
    }

    /** The author of a delivery that records are put into has needed no permission to read them. */
    private static Optional<String> source(MetadataImage image, DefinitionState definition) {
        if (definition.getKind().equals(Functions.KIND)
                && definition.getStreamName().isEmpty()) {
            return Queues.find(image.definitions(), Functions.queueName(definition))
                    .map(DefinitionState::getStreamName);
        }
        return definition.getOwnsStream() ? Optional.empty() : Optional.of(definition.getStreamName());
    }

    private static Stream<DefinitionState> running(MetadataImage image) {
        return image.definitions().byKey().values().stream().filter(Authors::isRunning);
    }

    private static boolean isRunning(DefinitionState definition) {
        return definition.hasAuthor()
                && definition.getStage() != DefinitionStage.DEFINITION_STAGE_PAUSED
                && definition.getStage() != DefinitionStage.DEFINITION_STAGE_DELETING;
    }

    private static MetadataRecord paused(DefinitionState definition, String cause) {
        return MetadataRecords.definition(definition.toBuilder()
                .setStage(DefinitionStage.DEFINITION_STAGE_PAUSED)
                .setStageReason("It was paused because its author "
                        + definition.getAuthor().getPrincipal() + " " + cause + FIX)
                .build());
    }
}
