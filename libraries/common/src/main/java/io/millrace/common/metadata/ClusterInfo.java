package io.millrace.common.metadata;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import java.util.HexFormat;

/**
 * Identity and counters of a cluster.
 *
 * @param clusterId random id, made once; empty before
 * @param tokenKeyHex secret (32 bytes, hex) that signs iterators and page tokens
 * @param nextUid next unique number for streams and shards
 * @param featureLevel level of the decision rules ({@link FeatureLevels}) that an operator has raised the cluster to
 * @param time the cluster's time when it was last written down
 * @param madeAtLevel feature level of the version that made the cluster; 0 for one that did not say so
 */
public record ClusterInfo(
        String clusterId, String tokenKeyHex, long nextUid, int featureLevel, ClusterTime time, int madeAtLevel) {

    /** No cluster yet. */
    public static final ClusterInfo NONE = new ClusterInfo("", "", 1, 1);

    /** Whose time was never written down. */
    public ClusterInfo(String clusterId, String tokenKeyHex, long nextUid, int featureLevel) {
        this(clusterId, tokenKeyHex, nextUid, featureLevel, ClusterTime.UNKNOWN, 0);
    }

    /** Whether its first version already asked callers who they are. */
    public boolean isMadeWithAuthentication() {
        return madeAtLevel >= FeatureLevels.CALLERS;
    }

    /** Whether what needs that level may be written into the logs: every server knows it, and goes back to no version that does not. */
    public boolean allows(int level) {
        return level <= Math.max(featureLevel, FeatureLevels.UNGATED);
    }

    /**
     * Refuses what needs that level until the cluster's upgrade is finalised.
     *
     * @param what it is, in the plural
     * @throws MillraceException RESOURCE_IN_USE, with what to do
     */
    public void require(int level, String what) {
        if (!allows(level)) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_IN_USE,
                    "Servers of the version before do not know " + what + "; end the upgrade with"
                            + " `millrace cluster finalize-upgrade`.");
        }
    }

    /** At another level. */
    public ClusterInfo withFeatureLevel(int level) {
        return new ClusterInfo(clusterId, tokenKeyHex, nextUid, level, time, madeAtLevel);
    }

    /** With so many numbers given out. */
    public ClusterInfo withNextUid(long next) {
        return new ClusterInfo(clusterId, tokenKeyHex, next, featureLevel, time, madeAtLevel);
    }

    /** At that time. */
    public ClusterInfo withTime(ClusterTime now) {
        return new ClusterInfo(clusterId, tokenKeyHex, nextUid, featureLevel, now, madeAtLevel);
    }

    /** The secret's bytes; empty before the cluster exists. */
    public byte[] tokenKey() {
        return HexFormat.of().parseHex(tokenKeyHex);
    }

    /** Without the secret, so that it never gets into a log. */
    @Override
    public String toString() {
        return "ClusterInfo[clusterId=" + clusterId + ", nextUid=" + nextUid + ", featureLevel=" + featureLevel
                + ", time=" + time + "]";
    }
}
