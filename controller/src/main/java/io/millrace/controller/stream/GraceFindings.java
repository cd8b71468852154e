package io.millrace.controller.stream;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.RetentionGrace;
import io.millrace.common.queue.Queues;
import io.millrace.controller.status.Finding;
import java.time.temporal.ChronoUnit;
import java.util.List;

/** Tells the cluster's status which streams and queues are about to lose records to stricter limits. Pure. */
public final class GraceFindings {
    private static final int MAX_NAMED = 20;

    private GraceFindings() {}

    public static List<Finding> of(MetadataImage image, ClusterTime now) {
        return image.visibleStreams().values().stream()
                .flatMap(stream -> RetentionGrace.end(stream, now)
                        .map(end -> Finding.Kind.RETENTION_GRACE.of("The new limits of "
                                + Queues.owner(image, stream.name())
                                        .map(queue -> "queue " + queue.getName())
                                        .orElse("stream " + stream.name())
                                + " delete records from " + end.truncatedTo(ChronoUnit.SECONDS)
                                + " on. Undo the change before then to keep them."))
                        .stream())
                .limit(MAX_NAMED)
                .toList();
    }
}
