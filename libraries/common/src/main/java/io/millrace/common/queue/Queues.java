package io.millrace.common.queue;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.metadata.Definitions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * How queues are stored among the definitions. The specification is a {@link QueueSpec}, and the definition's stream holds
 * the messages. A standalone queue owns that stream, which has one shard.
 */
public final class Queues {

    /** The kind of their definitions. */
    public static final String KIND = "queue";

    /** The prefix of the names of the streams that standalone queues own. */
    public static final String OWN_STREAM_PREFIX = "queue.";

    /** The longest visibility timeout, and the longest time for which one receive can hide a message. */
    public static final int MAX_VISIBILITY_SECONDS = 43_200;

    public static final int MAX_DELAY_SECONDS = 900;
    public static final int MAX_WAIT_SECONDS = 20;
    public static final int DEFAULT_VISIBILITY_SECONDS = 30;
    public static final int RECEIVES_WITH_DEAD_LETTER_QUEUE = 20;
    public static final int DEFAULT_RETENTION_SECONDS = 345_600;
    public static final int MAX_RECEIVE_COUNT = 1000;
    public static final int MIN_RETENTION_SECONDS = 60;
    public static final int MAX_RETENTION_SECONDS = 1_209_600;
    public static final int MAX_MESSAGE_BYTES = 1 << 20;
    public static final int MAX_ATTRIBUTES = 10;

    /** The most messages in one send. */
    public static final int MAX_SEND_BATCH = 100;

    /** The most messages in one receive, and the most receipts in one call. */
    public static final int MAX_RECEIVE_BATCH = 1000;

    /** The start of the message with which a queue's policy is rejected. */
    public static final String INVALID_POLICY = "The queue's policy is invalid. ";

    /** A move is repeated when its queue has a leader again, so its IDs must outlast an outage. */
    public static final Duration MOVE_DEDUPLICATION = Duration.ofHours(24);

    private Queues() {}

    /** Returns the name of the stream that holds the messages of a standalone queue. */
    public static String ownStream(String queue) {
        return OWN_STREAM_PREFIX + queue;
    }

    /** Returns whether a stream holds the messages of a standalone queue. A user's stream can have such a name too. */
    public static boolean isOwnStream(MetadataImage image, String stream) {
        return owner(image, stream).isPresent();
    }

    /** Returns the standalone queue whose messages a stream holds. */
    public static Optional<DefinitionState> owner(MetadataImage image, String stream) {
        return owner(image.definitions(), stream);
    }

    /** Returns the standalone queue whose messages a stream holds. */
    public static Optional<DefinitionState> owner(Definitions definitions, String stream) {
        return stream.startsWith(OWN_STREAM_PREFIX)
                ? definitions
                        .find(KIND, stream.substring(OWN_STREAM_PREFIX.length()))
                        .filter(DefinitionState::getOwnsStream)
                : Optional.empty();
    }

    /** Returns the settings in a queue's definition. */
    public static QueueSpec spec(DefinitionState definition) {
        try {
            return QueueSpec.parseFrom(definition.getSpec());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("the definition of queue " + definition.getName() + " is unreadable", e);
        }
    }

    /** Returns a queue's definition, unless the queue is being deleted. */
    public static Optional<DefinitionState> find(Definitions definitions, String name) {
        return definitions.find(KIND, name).filter(Queues::isPresent);
    }

    /** Returns the definition of the queue with an ID, unless the queue is being deleted. */
    public static Optional<DefinitionState> withId(Definitions definitions, String id) {
        return all(definitions).filter(it -> it.getId().equals(id)).findFirst();
    }

    /** Returns the queues that are not being deleted, in the order of their names. */
    public static Stream<DefinitionState> all(Definitions definitions) {
        return definitions.byKey().values().stream().filter(it -> it.getKind().equals(KIND) && isPresent(it));
    }

    /** Returns the queues whose dead letters move to a queue. */
    public static Stream<DefinitionState> deadLetterSources(Definitions definitions, String target) {
        return all(definitions)
                .filter(it ->
                        it.getOwnsStream() && spec(it).getDeadLetterQueue().equals(target));
    }

    private static boolean isPresent(DefinitionState definition) {
        return definition.getStage() != DefinitionStage.DEFINITION_STAGE_DELETING;
    }
}
