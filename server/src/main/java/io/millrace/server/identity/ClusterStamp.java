package io.millrace.server.identity;

import io.millrace.common.metadata.RestoreInfo;
import io.millrace.proto.internal.v1.IdentifyResponse;

/**
 * The cluster to which a server belongs, as it tells other servers with each request. Pure.
 *
 * @param id empty if the server belongs to no cluster yet
 * @param provisionalId the ID with which the cluster was restored, which some of its servers may still have; otherwise empty
 */
record ClusterStamp(String id, String provisionalId) {

    static final ClusterStamp NONE = new ClusterStamp("", "");

    static ClusterStamp of(IdentifyResponse server) {
        return new ClusterStamp(server.getClusterId(), server.getProvisionalId());
    }

    /** Ignores any further parts, which a later version may add. */
    static ClusterStamp parse(String text) {
        String[] parts = text.split("/", -1);
        return new ClusterStamp(parts[0], parts.length > 1 ? parts[1] : "");
    }

    static boolean isFinal(String id) {
        return !id.isEmpty() && !id.startsWith(RestoreInfo.PROVISIONAL_PREFIX);
    }

    String text() {
        return id + "/" + provisionalId;
    }

    /** Returns whether two servers may work together. */
    boolean matches(ClusterStamp other) {
        return id.isEmpty()
                || other.id.isEmpty()
                || id.equals(other.id)
                || id.equals(other.provisionalId)
                || provisionalId.equals(other.id);
    }

    /** Returns whether a server certainly belongs to another cluster. A mismatch is no proof while either is being restored. */
    boolean excludes(IdentifyResponse server) {
        return !matches(of(server)) && isFinal(server.getClusterId()) && (isFinal(id) || server.hasProvisionalId());
    }
}
