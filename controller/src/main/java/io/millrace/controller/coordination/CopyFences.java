package io.millrace.controller.coordination;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.coordination.CoordinationOutcome.Refused;
import io.millrace.proto.api.v1.CopyFence;
import java.util.List;
import java.util.Optional;

/** Keeps a late mirror from changing the positions of consumers in a stream that is no longer its copy. Pure. */
public final class CopyFences {

    private CopyFences() {}

    public static Optional<Refused> refusal(MetadataImage image, List<CopyFence> copies) {
        return copies.stream()
                .filter(copy -> image.stream(copy.getStreamUid())
                        .filter(stream -> holds(copy, stream))
                        .isEmpty())
                .findFirst()
                .map(copy -> CoordinationOutcome.refused(
                        ErrorCode.RESOURCE_IN_USE,
                        "The stream has been promoted, taken over or deleted since its mirror read these positions."));
    }

    private static boolean holds(CopyFence copy, StreamInfo stream) {
        return stream.mirror().getOwner().equals(copy.getOwner())
                && stream.mirror().getLineage().getPromotions() == copy.getPromotions();
    }
}
