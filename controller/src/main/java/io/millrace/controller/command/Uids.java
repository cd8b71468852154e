package io.millrace.controller.command;

import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.proto.storage.v1.MetadataRecord;

/** Draws unique numbers from the image's counter during one command. */
public final class Uids {

    private final ClusterInfo base;
    private long next;

    public Uids(MetadataImage image) {
        base = image.cluster();
        next = base.nextUid();
    }

    public long next() {
        return next++;
    }

    /** The counter after all draws; belongs among the command's records. */
    public MetadataRecord record() {
        return MetadataRecords.cluster(base.withNextUid(next));
    }
}
