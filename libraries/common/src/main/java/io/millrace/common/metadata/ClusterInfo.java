package io.millrace.common.metadata;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import java.util.HexFormat;

/**
 * The identity and counters of a cluster.
 *
 * @param clusterId a random ID that is generated once; empty until then
 * @param tokenKeyHex the secret that signs iterators and page tokens (32 bytes, hexadecimal)
 * @param nextUid the next UID for streams and shards
 * @param featureLevel the level of the decision rules ({@link FeatureLevels}) to which an operator has raised the
 *     cluster
 * @param time the last persisted cluster time
 * @param madeAtLevel the feature level of the version that created the cluster, or 0 if that version did not record it
 * @param restore the restore that created the cluster, if any
 * @param tier the tier on which the servers have agreed, if any
 * @param backups the backups that are being taken
 * @param backupHistory the last successful backup, and since when one is expected
 */
public record ClusterInfo(
        String clusterId,
        String tokenKeyHex,
        long nextUid,
        int featureLevel,
        ClusterTime time,
        int madeAtLevel,
        RestoreInfo restore,
        TierInfo tier,
        RunningBackups backups,
        BackupHistory backupHistory) {

    /** The value before the cluster has been created. */
    public static final ClusterInfo NONE = new ClusterInfo("", "", 1, 1);

    /** Creates the information of a cluster without a history of backups. */
    public ClusterInfo(
            String clusterId,
            String tokenKeyHex,
            long nextUid,
            int featureLevel,
            ClusterTime time,
            int madeAtLevel,
            RestoreInfo restore,
            TierInfo tier,
            RunningBackups backups) {
        this(
                clusterId,
                tokenKeyHex,
                nextUid,
                featureLevel,
                time,
                madeAtLevel,
                restore,
                tier,
                backups,
                BackupHistory.NONE);
    }

    /** Creates the information of a cluster that was not restored. */
    public ClusterInfo(
            String clusterId, String tokenKeyHex, long nextUid, int featureLevel, ClusterTime time, int madeAtLevel) {
        this(
                clusterId,
                tokenKeyHex,
                nextUid,
                featureLevel,
                time,
                madeAtLevel,
                RestoreInfo.NONE,
                TierInfo.NONE,
                RunningBackups.NONE);
    }

    /** Creates the information of a cluster whose time has never been persisted. */
    public ClusterInfo(String clusterId, String tokenKeyHex, long nextUid, int featureLevel) {
        this(clusterId, tokenKeyHex, nextUid, featureLevel, ClusterTime.UNKNOWN, 0);
    }

    /** Returns false for {@link #NONE}, which a server has until it has loaded the metadata. */
    public boolean isLoaded() {
        return !equals(NONE);
    }

    /** Returns whether the cluster must be raised to {@link FeatureLevels#FLOOR} before anything may use its metadata. */
    public boolean isBelowFloor() {
        return !clusterId.isEmpty() && featureLevel < FeatureLevels.FLOOR;
    }

    /** Returns whether the version that created the cluster already authenticated callers. */
    public boolean isMadeWithAuthentication() {
        return madeAtLevel >= FeatureLevels.CALLERS;
    }

    /**
     * Returns whether entries of the given level may be written: every server supports it and will not be rolled back
     * to a version that does not.
     */
    public boolean allows(int level) {
        return level <= featureLevel;
    }

    /**
     * Rejects a feature of the given level until the cluster's upgrade is finalized.
     *
     * @param what the name of the feature, in the plural
     * @throws MillraceException RESOURCE_IN_USE, with instructions for the operator, or NO_LEADER while the level is not known
     */
    public void require(int level, String what) {
        if (!allows(level)) {
            if (!isLoaded()) {
                throw notLoaded();
            }
            throw new MillraceException(
                    ErrorCode.RESOURCE_IN_USE,
                    "Servers of the previous version do not support " + what + "; finalize the upgrade with"
                            + " `millrace cluster finalize-upgrade`.");
        }
    }

    /** Returns the error of a server that has no metadata yet. Clients then try another server. */
    public static MillraceException notLoaded() {
        return new MillraceException(
                ErrorCode.NO_LEADER,
                "this server is starting and has not loaded the cluster's metadata yet; try again");
    }

    /** Returns a copy with the given feature level. */
    public ClusterInfo withFeatureLevel(int level) {
        return new ClusterInfo(
                clusterId, tokenKeyHex, nextUid, level, time, madeAtLevel, restore, tier, backups, backupHistory);
    }

    /** Returns a copy with the given next UID. */
    public ClusterInfo withNextUid(long next) {
        return new ClusterInfo(
                clusterId, tokenKeyHex, next, featureLevel, time, madeAtLevel, restore, tier, backups, backupHistory);
    }

    /** Returns a copy with the given time. */
    public ClusterInfo withTime(ClusterTime now) {
        return new ClusterInfo(
                clusterId, tokenKeyHex, nextUid, featureLevel, now, madeAtLevel, restore, tier, backups, backupHistory);
    }

    /** Returns a copy with the ID and the state of a restore. */
    public ClusterInfo restoredAs(String id, RestoreInfo state) {
        return new ClusterInfo(
                id, tokenKeyHex, nextUid, featureLevel, time, madeAtLevel, state, tier, backups, backupHistory);
    }

    /** Returns whether the cluster was restored with a tier, and only reads the objects of earlier clusters. */
    public boolean awaitsTierAdoption() {
        return tier.exists() && !tier.marker().startsWith(clusterId + "/") && !restore.tierAdopted();
    }

    /** Returns a copy with the given tier. */
    public ClusterInfo withTier(TierInfo other) {
        return new ClusterInfo(
                clusterId,
                tokenKeyHex,
                nextUid,
                featureLevel,
                time,
                madeAtLevel,
                restore,
                other,
                backups,
                backupHistory);
    }

    /** Returns a copy with the given backups. */
    public ClusterInfo withBackups(RunningBackups others) {
        return new ClusterInfo(
                clusterId, tokenKeyHex, nextUid, featureLevel, time, madeAtLevel, restore, tier, others, backupHistory);
    }

    /** Returns a copy with the given history of backups. */
    public ClusterInfo withBackupHistory(BackupHistory other) {
        return new ClusterInfo(
                clusterId, tokenKeyHex, nextUid, featureLevel, time, madeAtLevel, restore, tier, backups, other);
    }

    /** Returns the bytes of the secret, which are empty before the cluster exists. */
    public byte[] tokenKey() {
        return HexFormat.of().parseHex(tokenKeyHex);
    }

    /** Omits the secret so that it is never logged. */
    @Override
    public String toString() {
        return "ClusterInfo[clusterId=" + clusterId + ", nextUid=" + nextUid + ", featureLevel=" + featureLevel
                + ", time=" + time + "]";
    }
}
