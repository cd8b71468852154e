package io.millrace.node.job.erase;

import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.proto.api.v1.Erasure;
import java.util.List;

/** The streams that have copies of the records of the streams with one name. Pure. */
public final class ErasedCopies {

    private final List<Target> copies;

    /**
     * @param home the cluster in which the streams were made
     * @param roots the streams with the name, which may all be gone
     */
    public ErasedCopies(MetadataImage image, ClusterInfo home, String name, List<StreamInfo> roots) {
        copies = Target.withCopies(image, home, name, roots).stream()
                .filter(target -> !target.isRoot())
                .toList();
    }

    public List<StreamInfo> streams() {
        return copies.stream().map(Target::stream).toList();
    }

    /** Returns what an erasure of a root means for each copy. */
    public List<Erasure> erasures(Erasure ofRoot) {
        return copies.stream().flatMap(copy -> copy.erasures(ofRoot).stream()).toList();
    }
}
