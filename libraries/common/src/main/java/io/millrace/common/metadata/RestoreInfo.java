package io.millrace.common.metadata;

import java.time.Duration;
import java.time.Instant;

/**
 * The restore that created a cluster, and how far its counters skip (ADR 0077). The lost cluster went on counting after the
 * backup, and so did any cluster that was restored from it earlier. Each skip therefore grows with time, faster than its
 * counter can.
 *
 * @param provisionalId the ID with which the data directories were restored; empty if the cluster was not restored
 * @param backupMillis when the backup began, in milliseconds since the epoch
 * @param startedMillis when the restored cluster first started, which is after {@code backupMillis}; 0 until then
 * @param tierAdopted whether this cluster may delete the tiered objects that earlier clusters wrote
 * @param adoptedMillis when an operator last made this cluster the owner of the tier, even without a restore; 0 if that is unknown
 * @param chosenGap the number of offsets that each open shard skips, if the operator has chosen it; otherwise 0
 */
public record RestoreInfo(
        String provisionalId,
        long backupMillis,
        long startedMillis,
        boolean tierAdopted,
        long adoptedMillis,
        long chosenGap) {

    /** The value for a cluster that was not restored. */
    public static final RestoreInfo NONE = new RestoreInfo("", 0, 0);

    /** Provisional IDs begin with this, and no other ID does. */
    public static final String PROVISIONAL_PREFIX = "restoring-";

    /** By default, a restore skips at least this many offsets. */
    public static final long MIN_SKIPPED_OFFSETS = 1L << 30;

    /** No shard or queue takes more records than this on average. */
    private static final long RECORDS_PER_MILLI = 256;

    private static final long OFFSETS_PER_UID = 64;
    private static final int MIN_SKIPPED_SHARD_NUMBERS = 10_000;

    private static final int MIN_SKIPPED_SCHEMA_IDS = 1_000_000;

    /** Limits the effect of a wrong clock. */
    private static final long MAX_AGE_MILLIS = Duration.ofDays(5 * 365).toMillis();

    /** Leader epochs count seconds from here, because they have only 31 bits. */
    private static final long EPOCH_ORIGIN_MILLIS =
            Instant.parse("2020-01-01T00:00:00Z").toEpochMilli();

    private static final long MAX_FIRST_LEADER_EPOCH = 2_000_000_000;

    /** Creates a restore that only reads the objects of earlier clusters. */
    public RestoreInfo(String provisionalId, long backupMillis, long startedMillis) {
        this(provisionalId, backupMillis, startedMillis, false, 0, 0);
    }

    /** Returns the same restore after {@code millrace tier adopt}. */
    public RestoreInfo withTierAdopted() {
        return new RestoreInfo(provisionalId, backupMillis, startedMillis, true, adoptedMillis, chosenGap);
    }

    /** Returns the same restore with the gap that the operator has chosen, or with the default for 0. */
    public RestoreInfo withGap(long offsets) {
        return new RestoreInfo(provisionalId, backupMillis, startedMillis, tierAdopted, adoptedMillis, offsets);
    }

    /** Returns the same restore after an adoption that takes precedence over earlier ones. */
    public RestoreInfo withTierAdoptedAt(long nowMillis) {
        return new RestoreInfo(
                provisionalId,
                backupMillis,
                startedMillis,
                true,
                Math.max(nowMillis, Math.max(startedMillis, adoptedMillis) + 1),
                chosenGap);
    }

    /** Returns whether the cluster was restored and has not started yet. */
    public boolean isPending() {
        return !provisionalId.isEmpty() && startedMillis == 0;
    }

    /** Returns the restore of a cluster that starts now. */
    public RestoreInfo startedAt(long wallMillis) {
        return new RestoreInfo(provisionalId, backupMillis, Math.max(wallMillis, backupMillis + 1)).withGap(chosenGap);
    }

    /** Returns the size of the gap at the end of each open shard. */
    public long skippedOffsets() {
        return chosenGap > 0 ? chosenGap : safeGap();
    }

    private long safeGap() {
        return MIN_SKIPPED_OFFSETS + RECORDS_PER_MILLI * ageMillis();
    }

    /** Returns how many UIDs are skipped. Kafka's producer IDs are derived from them. */
    public long skippedUids() {
        return safeGap() / OFFSETS_PER_UID;
    }

    /** Returns how many shard numbers each stream skips. */
    public int skippedShardNumbers() {
        return MIN_SKIPPED_SHARD_NUMBERS + (int) (ageMillis() / 1000);
    }

    /** Returns how many schema IDs are skipped. They have only 31 bits, which allows four per second. */
    public long skippedSchemaIds() {
        return MIN_SKIPPED_SCHEMA_IDS + ageMillis() / 250;
    }

    /** Returns the lowest sequence number of a new message, and the lowest epoch of a new lease. */
    public long firstSequence() {
        return RECORDS_PER_MILLI * startedMillis;
    }

    /** Returns Kafka's leader epoch for a Raft term. Terms begin again in a restored cluster, but epochs must not. */
    public int leaderEpoch(long term) {
        long seconds = Math.max(0, startedMillis - EPOCH_ORIGIN_MILLIS) / 1000;
        return (int) (Math.min(seconds, MAX_FIRST_LEADER_EPOCH) + term);
    }

    private long ageMillis() {
        return Math.min(Math.max(0, startedMillis - backupMillis), MAX_AGE_MILLIS);
    }
}
