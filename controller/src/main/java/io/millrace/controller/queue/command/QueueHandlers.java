package io.millrace.controller.queue.command;

import com.google.protobuf.ByteString;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.queue.Queues;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Outcome.Refused;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Response;
import io.millrace.controller.command.Rules;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.placement.ShardPlacer;
import io.millrace.controller.stream.command.CleaningRules;
import io.millrace.controller.stream.command.CreateStreamHandler;
import io.millrace.controller.stream.command.DeleteStreamHandler;
import io.millrace.proto.api.v1.DeadLetterSources;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.QueueStart;
import io.millrace.proto.storage.v1.CreateStreamCommand;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.QueueCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Decides the commands that create, change and delete queues. The ranges of settings were checked before they entered the log. */
public final class QueueHandlers {

    /** Every server holds all definitions in memory. */
    public static final int MAX_QUEUES = 5000;

    private static final int MAX_STANDALONE_NAME = 128 - Queues.OWN_STREAM_PREFIX.length();

    /** Longer than any retention period of a queue; nodes remove them by the queue's own setting. */
    private static final Duration OWN_STREAM_RETENTION = Duration.ofDays(15);

    /** The largest message fits with its envelope. */
    private static final int OWN_STREAM_RECORD_KIB = 2048;

    private QueueHandlers() {}

    public static Outcome handle(MetadataImage image, Stamp stamp, QueueCommand command) {
        Optional<DefinitionState> present = Queues.find(image.definitions(), command.getName());
        return switch (command.getChangeCase()) {
            case CREATE -> create(image, stamp, command, parse(command.getCreate()));
            case UPDATE ->
                present.isPresent()
                        ? update(image, stamp, present.get(), parse(command.getUpdate()), command.getReleaseHold())
                        : notFound(command.getName());
            case DELETE -> present.isPresent() ? delete(image, stamp, present.get()) : notFound(command.getName());
            case CHANGE_NOT_SET ->
                throw new IllegalArgumentException(
                        "a queue command was written by a newer version; upgrade this server");
        };
    }

    /** Returns the error for a queue that does not exist. */
    public static Refused notFound(String name) {
        return new Refused(
                ErrorCode.RESOURCE_NOT_FOUND,
                "There is no queue " + name + "; `millrace queue list` shows the queues.");
    }

    private static Outcome create(MetadataImage image, Stamp stamp, QueueCommand command, QueueSpec given) {
        String name = command.getName();
        boolean standalone = given.getStreamName().isEmpty();
        Optional<Refused> refusal = Rules.name(name, "queueName")
                .or(() -> Rules.tags(command.getTagsMap()))
                .or(() -> limits(image, stamp.quotas(), command))
                .or(() ->
                        standalone ? ownStreamName(image, name) : source(image, stamp.quotas(), given.getStreamName()))
                .or(() -> deadLetterQueue(image, name, given));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        QueueSpec.Builder spec = withoutRemovedAttributes(given.toBuilder());
        if (given.getStart() == QueueStart.QUEUE_START_LATEST) {
            spec.setStartMillis(stamp.nowMillis());
        }
        spec.setReplicaGroup(standalone ? 0 : replicaGroup(image, stamp, given.getStreamName(), command.getId()));
        DefinitionState.Builder definition = DefinitionState.newBuilder();
        if (command.hasStartOffsets()) {
            definition.setStartOffsets(command.getStartOffsets());
        }
        DefinitionState queue = definition
                .setKind(Queues.KIND)
                .setName(name)
                .setId(command.getId())
                .setVersion(1)
                .setCreatedMillis(stamp.nowMillis())
                .setUpdatedMillis(stamp.nowMillis())
                .setSpec(spec.build().toByteString())
                .putAllTags(command.getTagsMap())
                .setStage(DefinitionStage.DEFINITION_STAGE_ACTIVE)
                .setStreamName(standalone ? Queues.ownStream(name) : given.getStreamName())
                .setOwnsStream(standalone)
                .setHoldReleased(command.getReleaseHold())
                .build();
        return standalone ? createWithStream(image, stamp, queue, given) : defined(List.of(), queue);
    }

    /** Spreads the queues of a stream over the groups of its shards. A stream that is being created has no shards yet. */
    private static int replicaGroup(MetadataImage image, Stamp stamp, String stream, String id) {
        StreamInfo source = image.stream(stream).orElseThrow();
        List<GroupId> groups = source.openShards().values().stream()
                .flatMap(shard -> source.shard(shard).stream())
                .map(ShardInfo::group)
                .distinct()
                .toList();
        List<GroupId> candidates = groups.isEmpty() ? ShardPlacer.place(image, stamp.loads(), 1) : groups;
        return candidates.get(Math.floorMod(id.hashCode(), candidates.size())).value();
    }

    private static Optional<Refused> limits(MetadataImage image, Quotas quotas, QueueCommand command) {
        if (image.definitions().find(Queues.KIND, command.getName()).isPresent()) {
            return Optional.of(CommandRefusals.inUse("Queue " + command.getName() + " already exists."));
        }
        if (command.getTagsCount() > quotas.tagsPerStream()) {
            return Optional.of(Rules.tooManyTags("queue " + command.getName(), quotas.tagsPerStream()));
        }
        return image.definitions().of(Queues.KIND).size() < MAX_QUEUES
                ? Optional.empty()
                : Optional.of(CommandRefusals.limit(
                        "The cluster has " + MAX_QUEUES + " queues, which is the limit. Delete some."));
    }

    private static Optional<Refused> ownStreamName(MetadataImage image, String name) {
        if (name.length() > MAX_STANDALONE_NAME) {
            return Optional.of(CommandRefusals.constraint(
                    name, "queueName", "have length less than or equal to " + MAX_STANDALONE_NAME));
        }
        return image.stream(Queues.ownStream(name))
                .map(taken -> CommandRefusals.invalid("Queue " + name + " would store its messages in stream "
                        + taken.name() + ", which already exists. Give the queue another name."));
    }

    private static Optional<Refused> source(MetadataImage image, Quotas quotas, String name) {
        StreamInfo stream = image.stream(name).orElse(null);
        if (stream == null || Queues.isOwnStream(image, name)) {
            return Optional.of(CommandRefusals.streamNotFound(name));
        }
        if (stream.status() == StreamStatus.DELETING) {
            return Optional.of(CommandRefusals.notActive(stream));
        }
        Optional<Refused> compacted = CleaningRules.checkNewQueue(stream);
        if (compacted.isPresent()) {
            return compacted;
        }
        long readers = stream.consumers().size()
                + Queues.all(image.definitions())
                        .filter(it -> it.getStreamName().equals(name))
                        .count();
        return readers < quotas.consumersPerStream()
                ? Optional.empty()
                : Optional.of(CommandRefusals.limit("Stream " + name + " has " + readers
                        + " queues and registered consumers, which is the limit. Delete one first."));
    }

    private static Optional<Refused> deadLetterQueue(MetadataImage image, String name, QueueSpec spec) {
        String target = spec.getDeadLetterQueue();
        if (target.isEmpty()) {
            return Optional.empty();
        }
        if (target.equals(name)) {
            return Optional.of(CommandRefusals.invalid("Queue " + name + " cannot be its own dead-letter queue."));
        }
        Optional<QueueSpec> found = Queues.find(image.definitions(), target)
                .filter(DefinitionState::getOwnsStream)
                .map(Queues::spec);
        if (found.isEmpty()) {
            return Optional.of(CommandRefusals.invalid(
                    "Dead letter target does not exist. Create the standalone queue " + target + " first."));
        }
        if (found.get().getOrdered() != spec.getOrdered()) {
            return Optional.of(
                    CommandRefusals.invalid("Dead-letter queue must be same type of queue as the source. Either both "
                            + name + " and " + target + " are FIFO queues, or neither is."));
        }
        DeadLetterSources allowed = found.get().getDeadLetterSources();
        return allowed.getRestricted() && !allowed.getQueueNamesList().contains(name)
                ? Optional.of(CommandRefusals.invalid("Queue " + target + " does not accept dead letters from " + name
                        + ". Change its RedriveAllowPolicy."))
                : Optional.empty();
    }

    private static Outcome createWithStream(MetadataImage image, Stamp stamp, DefinitionState queue, QueueSpec spec) {
        Optional<Refused> refusal = CreateStreamHandler.conflict(image, queue.getStreamName())
                .or(() -> Rules.shardLimits(
                        image, queue.getStreamName(), stamp.quotas(), new Rules.ShardCountChange(0, 1)));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        Outcome.Accepted stream = CreateStreamHandler.create(
                image,
                stamp,
                CreateStreamCommand.newBuilder()
                        .setName(queue.getStreamName())
                        .setShardCount(1)
                        .setRetentionMillis(OWN_STREAM_RETENTION.toMillis())
                        .setMaxRecordKib(OWN_STREAM_RECORD_KIB)
                        .build());
        MetadataImage withStream = MetadataDelta.next(image, image.version(), stream.records());
        List<MetadataRecord> records = new ArrayList<>(stream.records());
        records.addAll(streamOptions(withStream, queue, spec, ""));
        return defined(records, queue);
    }

    /** Nodes encrypt, and servers enforce policies, by the options of the stream that holds the messages. */
    private static List<MetadataRecord> streamOptions(
            MetadataImage image, DefinitionState queue, QueueSpec spec, String keyIdBefore) {
        return image.stream(queue.getStreamName()).filter(stream -> queue.getOwnsStream()).stream()
                .map(stream -> MetadataRecords.options(
                        stream.uid(),
                        // A queue that is encrypted by default stays so until its own key ID changes.
                        spec.getEncryptionKeyId().equals(keyIdBefore)
                                ? stream.options().withPolicy(spec.getPolicy())
                                : stream.options()
                                        .withPolicy(spec.getPolicy())
                                        .encryptedWith(spec.getEncryptionKeyId())))
                .toList();
    }

    private static Outcome update(
            MetadataImage image, Stamp stamp, DefinitionState present, QueueSpec changes, boolean releaseHold) {
        QueueSpec before = Queues.spec(present);
        QueueSpec.Builder merged = before.toBuilder();
        if (changes.hasDeadLetterSources()) {
            merged.clearDeadLetterSources();
        }
        // The queue may have been replaced by one of another kind since the request was checked.
        merged.mergeFrom(changes)
                .setStreamName(before.getStreamName())
                .setOrdered(before.getOrdered())
                .setStart(before.getStart())
                .setReplicaGroup(before.getReplicaGroup())
                .setStartMillis(before.getStartMillis());
        QueueSpec spec = withoutRemovedAttributes(merged).build();
        boolean released = releaseHold || present.getHoldReleased();
        if (spec.equals(before) && released == present.getHoldReleased()) {
            return new Outcome.Accepted(List.of(), new Response.Defined(present));
        }
        Optional<Refused> refusal = spec.getDeadLetterQueue().equals(before.getDeadLetterQueue())
                ? Optional.empty()
                : deadLetterQueue(image, present.getName(), spec);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        DefinitionState queue = present.toBuilder()
                .setVersion(present.getVersion() + 1)
                .setUpdatedMillis(stamp.nowMillis())
                .setSpec(spec.toByteString())
                .setHoldReleased(released)
                .build();
        return defined(streamOptions(image, queue, spec, before.getEncryptionKeyId()), queue);
    }

    private static QueueSpec.Builder withoutRemovedAttributes(QueueSpec.Builder spec) {
        Map<String, String> attributes = new TreeMap<>(spec.getSqsAttributesMap());
        attributes.values().removeIf(String::isEmpty);
        return spec.clearSqsAttributes().putAllSqsAttributes(attributes);
    }

    /** A standalone queue's definition stays until its stream is gone, so that the stream remains internal. */
    private static Outcome delete(MetadataImage image, Stamp stamp, DefinitionState queue) {
        Optional<StreamInfo> own = image.stream(queue.getStreamName()).filter(stream -> queue.getOwnsStream());
        if (own.isEmpty()) {
            return new Outcome.Accepted(
                    List.of(MetadataRecords.definitionGone(Queues.KIND, queue.getName())), new Response.Defined(queue));
        }
        // A stream that is still being created is deleted later, together with the definition.
        List<MetadataRecord> records =
                DeleteStreamHandler.withItsReader(image, stamp, own.get()) instanceof Outcome.Accepted begun
                        ? begun.records()
                        : List.of();
        return defined(
                records,
                queue.toBuilder()
                        .setStage(DefinitionStage.DEFINITION_STAGE_DELETING)
                        .build());
    }

    private static Outcome defined(List<MetadataRecord> others, DefinitionState queue) {
        List<MetadataRecord> records = new ArrayList<>(others);
        records.add(MetadataRecords.definition(queue));
        return new Outcome.Accepted(records, new Response.Defined(queue));
    }

    private static QueueSpec parse(ByteString spec) {
        return Queues.spec(DefinitionState.newBuilder().setSpec(spec).build());
    }
}
