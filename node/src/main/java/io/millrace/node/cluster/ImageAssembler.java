package io.millrace.node.cluster;

import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.proto.internal.v1.ImageUpdate;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Builds images from the snapshots and changes that one call of FollowImage receives. Not thread-safe. */
public final class ImageAssembler {

    private final List<MetadataRecord> snapshot = new ArrayList<>();
    private MetadataImage latest;

    /** Begins with the image whose version the call has named. */
    public ImageAssembler(MetadataImage from) {
        latest = from;
    }

    /** Returns the next image, or empty if the update is an early part of a snapshot or a change that is already known. */
    public Optional<MetadataImage> add(ImageUpdate update) {
        List<MetadataRecord> records =
                update.getRecordsList().stream().map(MetadataRecords::parse).toList();
        if (update.getSnapshot()) {
            snapshot.addAll(records);
            if (!update.getComplete()) {
                return Optional.empty();
            }
            latest = MetadataDelta.next(MetadataImage.EMPTY, update.getVersion(), snapshot);
            snapshot.clear();
        } else if (update.getVersion() > latest.version()) {
            latest = MetadataDelta.next(latest, update.getVersion(), records);
        } else {
            return Optional.empty();
        }
        return Optional.of(latest);
    }
}
