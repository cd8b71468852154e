package io.millrace.node.queue;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.QueueHolders;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.queue.Queues;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.queue.leader.QueueDefinition;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** Finds queues in the latest metadata. Thread-safe. */
final class QueueCatalog {

    private final ClusterView view;
    private final Map<String, Parsed> parsed = new ConcurrentHashMap<>();

    private volatile QueueHolders lastHolders = new QueueHolders(MetadataImage.EMPTY);

    QueueCatalog(ClusterView view) {
        this.view = view;
    }

    /** @throws MillraceException RESOURCE_NOT_FOUND, or UNAVAILABLE while the queue is being created */
    QueueDefinition get(String name) {
        MetadataImage image = view.image();
        DefinitionState definition = Queues.find(image.definitions(), name).orElseThrow(() -> notFound(name));
        return usable(image, definition)
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAVAILABLE, "Queue " + name + " is not ready yet. Try again."));
    }

    Optional<QueueDefinition> find(String name) {
        MetadataImage image = view.image();
        return Queues.find(image.definitions(), name).flatMap(definition -> usable(image, definition));
    }

    boolean allows(int featureLevel) {
        return view.image().cluster().allows(featureLevel);
    }

    /** Returns the queues that can be used. */
    List<QueueDefinition> all() {
        MetadataImage image = view.image();
        parsed.keySet()
                .removeIf(name -> image.definitions().find(Queues.KIND, name).isEmpty());
        return Queues.all(image.definitions())
                .flatMap(it -> usable(image, it).stream())
                .toList();
    }

    /** Returns the numbers of all defined queues. */
    Set<Long> uids() {
        return Queues.all(view.image().definitions())
                .map(definition -> QueueDefinition.uidOf(definition.getId()))
                .collect(Collectors.toSet());
    }

    static MillraceException notFound(String name) {
        return new MillraceException(
                ErrorCode.RESOURCE_NOT_FOUND, "Queue " + QuotedText.shortened(name, 128) + " does not exist.");
    }

    @SuppressWarnings("ReferenceEquality") // Images share what has not changed, and comparing contents would be slow.
    private Optional<QueueDefinition> usable(MetadataImage image, DefinitionState definition) {
        StreamInfo stream = image.stream(definition.getStreamName()).orElse(null);
        if (stream == null
                || stream.status() == StreamStatus.CREATING
                || stream.shards().isEmpty()) {
            return Optional.empty();
        }
        QueueHolders holders = lastHolders.in(image);
        Parsed known = parsed.get(definition.getName());
        if (known == null || known.holders() != holders || known.queue().stream() != stream) {
            lastHolders = holders;
            known = new Parsed(holders, QueueDefinition.of(definition, stream, holders.holds(definition)));
            parsed.put(definition.getName(), known);
        }
        return Optional.of(known.queue());
    }

    /** @param holders are replaced whenever any definition changes */
    private record Parsed(QueueHolders holders, QueueDefinition queue) {}
}
