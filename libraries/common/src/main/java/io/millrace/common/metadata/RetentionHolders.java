package io.millrace.common.metadata;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.function.Functions;
import io.millrace.common.queue.Queues;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/** The deliveries and functions, which keep the records that they have not read from expiring unless that hold is released, and the {@link QueueHolders}. Pure. */
public final class RetentionHolders {
    private static final String DEAD_LETTERS = "dead-letters.";

    private RetentionHolders() {}

    /** Returns those that read any stream directly, including those whose hold is released. */
    public static Stream<DefinitionState> all(MetadataImage image) {
        return image.definitions().byKey().values().stream().filter(RetentionHolders::isHolder);
    }

    private static boolean isHolder(DefinitionState definition) {
        return (definition.getKind().equals(Deliveries.KIND)
                        || definition.getKind().equals(Functions.KIND))
                && !definition.getStreamName().isEmpty();
    }

    /** Returns those that read a stream directly, including those whose hold is released. */
    public static Stream<DefinitionState> reading(MetadataImage image, String stream) {
        return all(image).filter(it -> it.getStreamName().equals(stream));
    }

    /** Returns those of a stream and of its queues, including those whose hold is released. */
    public static Stream<DefinitionState> of(MetadataImage image, String stream) {
        List<DefinitionState> queues = Queues.all(image.definitions())
                .filter(it -> it.getStreamName().equals(stream))
                .toList();
        return Stream.concat(
                reading(image, stream),
                queues.isEmpty() ? Stream.empty() : queues.stream().flatMap(new QueueHolders(image)::all));
    }

    /** Returns the name by which users know a holder, which is that of its consumer group if it has one. */
    public static String name(DefinitionState holder) {
        return holder.getKind().equals(Queues.KIND)
                ? DEAD_LETTERS + holder.getName()
                : Definitions.group(holder.getKind(), holder.getName());
    }

    /** Returns whether a consumer group is that of a holder which loses no record to the retention or to its own maximum age. */
    public static boolean holdsAll(MetadataImage image, String group) {
        int dot = group.indexOf('.');
        return dot > 0
                && image.definitions()
                        .find(group.substring(0, dot), group.substring(dot + 1))
                        .filter(it -> isHolder(it) && !it.getHoldReleased() && Functions.maxAgeMillis(it) == 0)
                        .isPresent();
    }

    /** Returns the sentence that tells users how to end some holds on a stream. */
    public static String remedy(String stream, Collection<String> holders) {
        boolean one = holders.size() == 1;
        long queues = holders.stream().filter(it -> it.startsWith(DEAD_LETTERS)).count();
        String repair = queues == 0
                ? "Resume, repair or delete " + (one ? "it" : "them")
                : "Redrive or delete the dead letters"
                        + (queues < holders.size() ? ", resume or repair the others" : "");
        return repair
                + ", or give up the unread records with `millrace stream hold " + stream + " "
                + (one ? holders.iterator().next() : "HOLDER") + " off`.";
    }
}
