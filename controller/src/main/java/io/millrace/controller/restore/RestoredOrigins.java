package io.millrace.controller.restore;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.cluster.command.ClusterHandlers;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.origin.ShareOrigins;
import io.millrace.controller.origin.command.OriginCommands;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Gives restored streams the origins of all records that a backup may have of them, so that Denies and erasures reach those. Pure. */
final class RestoredOrigins {

    private RestoredOrigins() {}

    /** Returns an image with the origins that the finalization of an upgrade adds. A restored cluster skips that step. */
    static MetadataImage upgraded(MetadataImage image, CoordinationState groups) {
        if (image.cluster().allows(FeatureLevels.COPY_ORIGINS)) {
            return image;
        }
        MetadataEntry raise = ShareOrigins.addTo(
                MetadataCommands.raiseLevel(FeatureLevels.COPY_ORIGINS), groups.kafkaGroups(), image);
        Outcome raised = OriginCommands.follow(image, raise, ClusterHandlers.raiseLevel(image, raise.getRaiseLevel()));
        return MetadataDelta.next(image, image.version(), ((Outcome.Accepted) raised).records());
    }

    /** Returns the restored image with the origins that its streams have in any of the backup's images. */
    static MetadataImage addTo(MetadataImage restored, List<MetadataImage> images) {
        List<MetadataRecord> changes = new ArrayList<>();
        for (StreamInfo copy : restored.streams().values()) {
            Set<StreamOrigin> origins = new LinkedHashSet<>();
            images.forEach(image -> image.stream(copy.uid()).ifPresent(it -> collect(restored, image, it, origins)));
            if (!List.copyOf(origins).equals(CopyOrigins.stored(copy))) {
                changes.add(MetadataRecords.options(
                        copy.uid(),
                        copy.options()
                                .withOrigins(copy.options().origins().toBuilder()
                                        .clearOrigins()
                                        .addAllOrigins(origins)
                                        .build())));
            }
        }
        return MetadataDelta.next(restored, restored.version(), changes);
    }

    /** An origin that is not restored hands over its rules and its own origins, as when it is purged. */
    private static void collect(
            MetadataImage restored, MetadataImage image, StreamInfo copy, Set<StreamOrigin> origins) {
        List<StreamOrigin> links = new ArrayList<>(CopyOrigins.stored(copy));
        Set<Long> visited = new HashSet<>();
        for (int i = 0; i < links.size(); i++) {
            StreamOrigin link = links.get(i);
            long uid = CopyOrigins.localUid(link);
            StreamInfo omitted =
                    restored.stream(uid).isPresent() ? null : image.stream(uid).orElse(null);
            if (omitted != null) {
                CopyOrigins.withRules(image, link, omitted).forEach(origins::add);
                if (visited.add(uid)) {
                    CopyOrigins.stored(omitted).forEach(earlier -> links.add(CopyOrigins.through(link, earlier)));
                }
            } else if (uid != copy.uid()) {
                origins.add(link);
            }
        }
    }
}
