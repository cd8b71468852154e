package io.millrace.controller.delivery.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.function.Functions;
import io.millrace.common.metadata.Definitions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Outcome.Refused;
import io.millrace.controller.command.Response;
import io.millrace.controller.command.Rules;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.stream.command.CreateStreamHandler;
import io.millrace.controller.stream.command.DeleteStreamHandler;
import io.millrace.proto.storage.v1.DefinitionGone;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.MoveDefinitionCommand;
import io.millrace.proto.storage.v1.PutDefinitionCommand;
import io.millrace.proto.storage.v1.TagDefinitionCommand;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** What users define and servers carry out. Specifications were checked before they came into the log. */
public final class DefinitionHandlers {

    /** Each reads the whole stream. */
    private static final int MAX_OF_A_STREAM = 10;

    private static final int MAX_SPEC_BYTES = 64 * 1024;

    private DefinitionHandlers() {}

    public static Outcome put(MetadataImage image, Stamp stamp, PutDefinitionCommand command) {
        if (command.getResealed()) {
            return image.definitions()
                    .find(command.getKind(), command.getName())
                    .filter(it -> it.getId().equals(command.getId()) && it.getVersion() == command.getSeenVersion())
                    .<Outcome>map(it ->
                            defined(it.toBuilder().setSpec(command.getSpec()).build()))
                    .orElse(Outcome.UNCHANGED);
        }
        if (command.getSpec().size() > MAX_SPEC_BYTES) {
            return CommandRefusals.invalid("The specification of " + called(command.getKind(), command.getName())
                    + " has " + command.getSpec().size() + " bytes; the limit is " + MAX_SPEC_BYTES + ".");
        }
        Optional<DefinitionState> present = image.definitions().find(command.getKind(), command.getName());
        if (command.getSeenVersion() != 0) {
            return present.map(it -> update(it, stamp, command))
                    .orElseGet(() -> notFound(command.getKind(), command.getName()));
        }
        if (present.isPresent()) {
            return CommandRefusals.inUse("The " + called(present.get()) + " already exists.");
        }
        Optional<Refused> refusal = Rules.tags(command.getTagsMap())
                .or(() -> limits(image.definitions(), command))
                .or(() -> command.hasOwnStream() ? Optional.empty() : stream(image, command));
        int mostTags = stamp.quotas().tagsPerStream();
        if (refusal.isEmpty() && command.getTagsCount() > mostTags) {
            return Rules.tooManyTags(called(command.getKind(), command.getName()), mostTags);
        }
        if (refusal.isPresent()) {
            return refusal.get();
        }
        return command.hasOwnStream() ? createWithStream(image, stamp, command) : create(stamp, command);
    }

    /** Both or neither. */
    private static Outcome createWithStream(MetadataImage image, Stamp stamp, PutDefinitionCommand command) {
        Outcome stream = CreateStreamHandler.handle(image, stamp, command.getOwnStream());
        if (!(stream instanceof Outcome.Accepted made)) {
            return stream;
        }
        Outcome.Accepted definition = create(stamp, command);
        return new Outcome.Accepted(
                Stream.concat(made.records().stream(), definition.records().stream())
                        .toList(),
                definition.response());
    }

    private static Optional<Refused> limits(Definitions all, PutDefinitionCommand command) {
        List<DefinitionState> ofKind = all.of(command.getKind());
        if (ofKind.size() >= Definitions.MAX_OF_A_KIND) {
            return Optional.of(CommandRefusals.limit(
                    "There are " + ofKind.size() + " definitions of kind " + command.getKind() + "; delete some."));
        }
        long ofStream = ofKind.stream()
                .filter(it -> it.getStreamName().equals(command.getStreamName()))
                .count();
        return command.getStreamName().isEmpty() || ofStream < MAX_OF_A_STREAM
                ? Optional.empty()
                : Optional.of(CommandRefusals.limit("Stream " + command.getStreamName() + " is read by " + ofStream
                        + " definitions of kind " + command.getKind() + "; that is the limit."));
    }

    private static Optional<Refused> stream(MetadataImage image, PutDefinitionCommand command) {
        if (command.getStreamName().isEmpty()) {
            return Optional.empty();
        }
        Optional<StreamInfo> stream = image.stream(command.getStreamName());
        return stream.isEmpty()
                ? Optional.of(CommandRefusals.streamNotFound(command.getStreamName()))
                : stream.filter(it -> it.status() == StreamStatus.DELETING).map(CommandRefusals::notActive);
    }

    private static Outcome.Accepted create(Stamp stamp, PutDefinitionCommand command) {
        DefinitionState.Builder definition = DefinitionState.newBuilder();
        if (command.hasStartOffsets()) {
            definition.setStartOffsets(command.getStartOffsets());
        }
        return defined(definition
                .setKind(command.getKind())
                .setName(command.getName())
                .setId(command.getId())
                .setVersion(1)
                .setCreatedMillis(stamp.nowMillis())
                .setUpdatedMillis(stamp.nowMillis())
                .setSpec(command.getSpec())
                .putAllTags(command.getTagsMap())
                .setStage(
                        command.getPaused()
                                ? DefinitionStage.DEFINITION_STAGE_PAUSED
                                : DefinitionStage.DEFINITION_STAGE_CREATING)
                .setStreamName(command.getStreamName())
                .setOwnsStream(command.hasOwnStream())
                .build());
    }

    private static Outcome update(DefinitionState present, Stamp stamp, PutDefinitionCommand command) {
        if (present.getStage() == DefinitionStage.DEFINITION_STAGE_DELETING) {
            return deleting(present);
        }
        if (present.getVersion() != command.getSeenVersion()) {
            return CommandRefusals.inUse("The " + called(present) + " is at version " + present.getVersion() + ", not "
                    + command.getSeenVersion() + ", because it was changed in the meantime. Review it and try again.");
        }
        if (!present.getStreamName().equals(command.getStreamName())) {
            return CommandRefusals.invalid("The " + called(present) + " reads stream " + present.getStreamName()
                    + "; create another one for " + command.getStreamName() + ".");
        }
        if (present.getSpec().equals(command.getSpec())) {
            return unchanged(present);
        }
        DefinitionState.Builder next = present.toBuilder()
                .setVersion(present.getVersion() + 1)
                .setUpdatedMillis(stamp.nowMillis())
                .setSpec(command.getSpec());
        return defined(
                switch (present.getStage()) {
                    case DEFINITION_STAGE_ACTIVE, DEFINITION_STAGE_FAILED ->
                        at(next, DefinitionStage.DEFINITION_STAGE_UPDATING, "");
                    default -> next.build();
                });
    }

    public static Outcome move(MetadataImage image, MoveDefinitionCommand command) {
        Optional<DefinitionState> found = image.definitions().find(command.getKind(), command.getName());
        if (found.isEmpty()) {
            return notFound(command.getKind(), command.getName());
        }
        DefinitionState present = found.get();
        boolean other = !command.getId().isEmpty() && !command.getId().equals(present.getId());
        boolean earlier = command.getVersion() != 0 && command.getVersion() != present.getVersion();
        if (other || earlier) {
            return unchanged(present);
        }
        boolean deleting = present.getStage() == DefinitionStage.DEFINITION_STAGE_DELETING;
        return switch (command.getStage()) {
            case DEFINITION_STAGE_PAUSED -> deleting ? deleting(present) : to(present, command);
            case DEFINITION_STAGE_UPDATING -> deleting ? deleting(present) : resume(present, command);
            case DEFINITION_STAGE_DELETING ->
                otherReader(image, present).<Outcome>map(it -> it).orElseGet(() -> end(present, command));
            case DEFINITION_STAGE_ACTIVE, DEFINITION_STAGE_FAILED -> report(present, command);
            case DEFINITION_STAGE_CREATING, DEFINITION_STAGE_UNSPECIFIED, UNRECOGNIZED ->
                throw new IllegalArgumentException("definition stage " + command.getStageValue()
                        + " was written by a newer version; upgrade this server");
        };
    }

    /** Apart from a function, what reads no stream has no workers that would have to stop first. */
    private static Outcome end(DefinitionState present, MoveDefinitionCommand command) {
        return present.getStreamName().isEmpty() && !present.getKind().equals(Functions.KIND)
                ? new Outcome.Accepted(
                        List.of(MetadataRecords.definitionGone(present.getKind(), present.getName())),
                        new Response.Defined(present))
                : to(present, command);
    }

    /** Its stream goes with a definition, so nobody else may need it. */
    public static Optional<Refused> otherReader(MetadataImage image, DefinitionState definition) {
        return image.definitions().reading(definition.getStreamName()).stream()
                .filter(it -> definition.getOwnsStream() && !it.equals(definition))
                .findFirst()
                .map(it -> CommandRefusals.inUse("Stream " + definition.getStreamName() + " would be deleted with the "
                        + called(definition) + ", and " + called(it) + " reads it; delete that first."));
    }

    private static Outcome resume(DefinitionState present, MoveDefinitionCommand command) {
        return switch (present.getStage()) {
            case DEFINITION_STAGE_PAUSED, DEFINITION_STAGE_FAILED -> to(present, command);
            default -> unchanged(present);
        };
    }

    /**
     * Users come first: what they have stopped is not begun again by a worker that has not heard of it. Every server checks a new
     * definition, so a check can fail after another has passed. Nothing would start the workers again if that stopped them.
     */
    private static Outcome report(DefinitionState present, MoveDefinitionCommand command) {
        return switch (present.getStage()) {
            case DEFINITION_STAGE_PAUSED, DEFINITION_STAGE_DELETING -> unchanged(present);
            case DEFINITION_STAGE_ACTIVE -> command.getUnlessActive() ? unchanged(present) : to(present, command);
            default -> to(present, command);
        };
    }

    private static Outcome to(DefinitionState present, MoveDefinitionCommand command) {
        DefinitionState next = at(present.toBuilder(), command.getStage(), command.getReason());
        return next.equals(present) ? unchanged(present) : defined(next);
    }

    private static DefinitionState at(DefinitionState.Builder next, DefinitionStage stage, String reason) {
        return next.setStage(stage).setStageReason(reason).build();
    }

    /** To be tried again while the definition is there: a stream of its own takes time. */
    public static Outcome delete(MetadataImage image, Stamp stamp, DefinitionGone gone) {
        Optional<DefinitionState> ending = image.definitions()
                .find(gone.getKind(), gone.getName())
                .filter(it -> it.getStage() == DefinitionStage.DEFINITION_STAGE_DELETING);
        if (ending.isEmpty()) {
            return Outcome.UNCHANGED;
        }
        // Its stream goes first, so that one of the same name can be made as soon as this one is gone.
        return ending.filter(DefinitionState::getOwnsStream)
                .flatMap(it -> image.stream(it.getStreamName()))
                .map(own -> DeleteStreamHandler.withItsReader(image, stamp, own))
                .orElseGet(() -> Outcome.done(MetadataRecords.definitionGone(gone.getKind(), gone.getName())));
    }

    /** Adds, overwrites and removes tags. */
    public static Outcome tag(MetadataImage image, Stamp stamp, TagDefinitionCommand command) {
        Optional<DefinitionState> found = image.definitions().find(command.getKind(), command.getName());
        if (found.isEmpty()) {
            return notFound(command.getKind(), command.getName());
        }
        DefinitionState present = found.get();
        if (present.getStage() == DefinitionStage.DEFINITION_STAGE_DELETING) {
            return deleting(present);
        }
        Optional<Refused> refusal = Rules.tags(command.getTagsMap());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        Map<String, String> tags = new TreeMap<>(present.getTagsMap());
        tags.putAll(command.getTagsMap());
        tags.keySet().removeAll(command.getRemovedKeysList());
        int most = stamp.quotas().tagsPerStream();
        if (tags.size() > most) {
            return Rules.tooManyTags(called(present), most);
        }
        return tags.equals(present.getTagsMap())
                ? unchanged(present)
                : defined(present.toBuilder().clearTags().putAllTags(tags).build());
    }

    /** For people, such as {@code delivery archive}. */
    private static String called(DefinitionState definition) {
        return called(definition.getKind(), definition.getName());
    }

    private static String called(String kind, String name) {
        return kind + " " + name;
    }

    private static Outcome.Accepted defined(DefinitionState definition) {
        return new Outcome.Accepted(List.of(MetadataRecords.definition(definition)), new Response.Defined(definition));
    }

    private static Outcome unchanged(DefinitionState definition) {
        return new Outcome.Accepted(List.of(), new Response.Defined(definition));
    }

    private static Refused deleting(DefinitionState definition) {
        return CommandRefusals.inUse("The " + called(definition) + " is being deleted.");
    }

    private static Refused notFound(String kind, String name) {
        return new Refused(ErrorCode.RESOURCE_NOT_FOUND, "There is no " + called(kind, name) + ".");
    }
}
