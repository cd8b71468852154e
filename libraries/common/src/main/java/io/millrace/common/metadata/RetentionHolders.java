package io.millrace.common.metadata;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.function.Functions;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.Collection;
import java.util.stream.Stream;

/** The deliveries and functions, which keep the records that they have not read from expiring unless that hold is released. Pure. */
public final class RetentionHolders {
    private RetentionHolders() {}

    /** Returns those that read any stream, including those whose hold is released. */
    public static Stream<DefinitionState> all(MetadataImage image) {
        return image.definitions().byKey().values().stream().filter(RetentionHolders::isHolder);
    }

    private static boolean isHolder(DefinitionState definition) {
        return (definition.getKind().equals(Deliveries.KIND)
                        || definition.getKind().equals(Functions.KIND))
                && !definition.getStreamName().isEmpty();
    }

    /** Returns those that read a stream, including those whose hold is released. */
    public static Stream<DefinitionState> of(MetadataImage image, String stream) {
        return all(image).filter(it -> it.getStreamName().equals(stream));
    }

    /** Returns the name by which users know a holder, which is that of its consumer group. */
    public static String name(DefinitionState holder) {
        return Definitions.group(holder.getKind(), holder.getName());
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
        return "Resume, repair or delete " + (one ? "it" : "them")
                + ", or give up the unread records with `millrace stream hold " + stream + " "
                + (one ? holders.iterator().next() : "HOLDER") + " off`.";
    }
}
