package io.millrace.mirror.cluster;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ClusterStatusRequest;
import java.time.Duration;
import java.util.OptionalLong;

/** Tells whether both clusters of a mirror are still at a level at which no Deny covers any copy. Thread-safe; calls block. */
final class UpgradeWatch {
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final ClusterCalls source;
    private final ClusterCalls destination;
    private final Mirror.Context context;
    private OptionalLong checkedNanos = OptionalLong.empty();
    private boolean isFinalized;

    UpgradeWatch(ClusterCalls source, ClusterCalls destination, Mirror.Context context) {
        this.source = source;
        this.destination = destination;
        this.context = context;
    }

    /** @param sourceIsOld whether the source's leader is of a version that cannot have the level */
    synchronized boolean precedesOrigins(boolean sourceIsOld) {
        long now = context.time().monotonicNanos();
        if (!isFinalized && (checkedNanos.isEmpty() || now - checkedNanos.getAsLong() >= INTERVAL.toNanos())) {
            isFinalized = mayKeepOrigins(destination) || (!sourceIsOld && mayKeepOrigins(source));
            if (!isFinalized && checkedNanos.isEmpty()) {
                context.notices().accept("No Deny is copied until the upgrade of this cluster is finalized.");
            }
            checkedNanos = OptionalLong.of(now);
        }
        return !isFinalized;
    }

    private static boolean mayKeepOrigins(ClusterCalls cluster) {
        try {
            return cluster.call(AdminServiceGrpc.getClusterStatusMethod(), ClusterStatusRequest.getDefaultInstance())
                            .getFeatureLevel()
                    >= FeatureLevels.COPY_ORIGINS;
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.ACCESS_DENIED) {
                throw e;
            }
            return true;
        }
    }
}
