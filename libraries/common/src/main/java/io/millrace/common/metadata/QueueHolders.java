package io.millrace.common.metadata;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.function.Functions;
import io.millrace.common.queue.Queues;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What keeps the messages of queues from expiring: the functions that read a queue, and its dead letters, for which the queue's
 * own definition stands. Immutable.
 */
public final class QueueHolders {

    private final Definitions definitions;
    private final boolean isAllowed;
    private final Map<String, List<DefinitionState>> functionsByQueue;

    public QueueHolders(MetadataImage image) {
        definitions = image.definitions();
        isAllowed = image.cluster().allows(FeatureLevels.HELD_QUEUES);
        functionsByQueue = definitions.of(Functions.KIND).stream()
                .filter(function -> function.getStreamName().isEmpty())
                .collect(Collectors.groupingBy(Functions::queueName));
    }

    /** Returns those of another image, which is quick unless they may have changed. */
    @SuppressWarnings("ReferenceEquality") // Images share unchanged definitions, and comparing contents would be slow.
    public QueueHolders in(MetadataImage image) {
        return definitions == image.definitions()
                        && isAllowed == image.cluster().allows(FeatureLevels.HELD_QUEUES)
                ? this
                : new QueueHolders(image);
    }

    /** Returns the holders of a queue, including those whose hold is released. */
    public Stream<DefinitionState> all(DefinitionState queue) {
        return isAllowed
                ? Stream.concat(functionsByQueue.getOrDefault(queue.getName(), List.of()).stream(), Stream.of(queue))
                : Stream.empty();
    }

    /** Returns the holds on a queue that are not released. */
    public Holds holds(DefinitionState queue) {
        Map<Boolean, List<String>> names = all(queue)
                .filter(holder -> !holder.getHoldReleased())
                .collect(Collectors.groupingBy(
                        holder -> holder.getKind().equals(Queues.KIND),
                        Collectors.mapping(RetentionHolders::name, Collectors.toList())));
        return new Holds(
                names.getOrDefault(false, List.of()),
                names.getOrDefault(true, List.of()).stream().findFirst());
    }

    /** The holds on one queue, by the names of their holders. */
    public record Holds(List<String> functions, Optional<String> deadLetters) {

        public static final Holds NONE = new Holds(List.of(), Optional.empty());

        /** Returns the holders for which the queue keeps all of its messages now. */
        public List<String> inForce(boolean hasDeadLetters) {
            return hasDeadLetters
                    ? Stream.concat(functions.stream(), deadLetters.stream()).toList()
                    : functions;
        }
    }
}
