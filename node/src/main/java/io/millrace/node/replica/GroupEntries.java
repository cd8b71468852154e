package io.millrace.node.replica;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.proto.storage.v1.GroupCommand;
import java.nio.ByteBuffer;

/** Gives the entries of replica groups their feature level, which selects the rules by which every replica applies them. Pure. */
public final class GroupEntries {

    private GroupEntries() {}

    /** Returns the level of a new entry. It is the cluster's, or the floor on a node that has not loaded the metadata yet. */
    public static int level(ClusterInfo cluster) {
        return Math.max(FeatureLevels.FLOOR, cluster.featureLevel());
    }

    /** Returns the log entry of a command. A command keeps a higher level, which comes from a server with newer metadata. */
    public static ByteBuffer encode(GroupCommand command, ClusterInfo cluster) {
        return ByteBuffer.wrap(command.toBuilder()
                .setFeatureLevel(Math.max(command.getFeatureLevel(), level(cluster)))
                .build()
                .toByteArray());
    }
}
