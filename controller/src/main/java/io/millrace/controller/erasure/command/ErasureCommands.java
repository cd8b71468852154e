package io.millrace.controller.erasure.command;

import com.google.common.collect.Comparators;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.erasure.ErasureBounds;
import io.millrace.common.erasure.KeyHashes;
import io.millrace.common.metadata.BackupHistory;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.ErasureLedger;
import io.millrace.common.metadata.ErasureLedger.Row;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Stamp;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.api.v1.ErasureFollower;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.storage.v1.AdvanceErasures;
import io.millrace.proto.storage.v1.ErasureCommand;
import io.millrace.proto.storage.v1.ErasureRecord;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.RecordErasure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Makes and decides the commands that change the erasure ledger. */
public final class ErasureCommands {
    /** An entry stays at least this long, for a mirror that has not run since the upgrade. */
    public static final Duration MIN_AGE = Duration.ofDays(7);

    private static final int MAX_KEYS = 10_000;
    private static final int MAX_MIRRORS = 32;

    /** A backup to a further place fails, and some schedules use a new one every day. */
    private static final int MAX_PLACES = 1000;

    private static final int MAX_NAME = 512;
    private static final int MAX_EXPIRED = 10_000;

    private ErasureCommands() {}

    public static MetadataEntry entry(ErasureCommand.Builder command) {
        return MetadataEntry.newBuilder().setErasure(command).build();
    }

    public static Outcome handle(MetadataImage image, Stamp stamp, ErasureCommand command) {
        return switch (command.getCommandCase()) {
            case RECORD -> record(image, stamp, command.getRecord());
            case REPEAT -> repeat(image, command.getRepeat());
            case ADVANCE -> advance(image, command.getAdvance());
            case FOLLOW -> follow(image, command.getFollow());
            case FORGET -> forget(image, command.getForget());
            case EXPIRE ->
                Outcome.done(expired(image, stamp.nowMillis())
                        .limit(MAX_EXPIRED)
                        .map(Row::gone)
                        .toList());
            case COMMAND_NOT_SET ->
                throw new IllegalArgumentException(
                        "a command about erasures was written by a newer version; upgrade this server");
        };
    }

    private static Outcome record(MetadataImage image, Stamp stamp, RecordErasure command) {
        Erasure given = command.getErasure();
        StreamInfo stream = image.stream(given.getStreamUid()).orElse(null);
        if (stream == null) {
            return CommandRefusals.streamNotFound(given.getStreamName());
        }
        if (image.erasures().of(stream.uid()).stream().anyMatch(row -> row.id() == given.getId())) {
            return Outcome.UNCHANGED;
        }
        if (command.getImported() && !stream.isMirror()) {
            return CommandRefusals.inUse(
                    "Stream " + stream.name() + " is writable, so it follows no other's erasures.");
        }
        if (!isValid(given)) {
            return CommandRefusals.validation("An erasure needs a salt, the hashes of 1 to " + MAX_KEYS
                    + " keys, and one end for each of its open shards, whose numbers ascend.");
        }
        if (command.getSourceClusterId().length() > MAX_NAME) {
            return CommandRefusals.validation(
                    "The cluster ID of a source may have at most " + MAX_NAME + " characters.");
        }
        ClusterInfo cluster = image.cluster();
        long number = cluster.nextUid();
        Lineage lineage = MirrorStreams.lineage(cluster, stream);
        long promotions = command.getImported() ? given.getPromotions() : lineage.getPromotions();
        Erasure erasure = given.toBuilder()
                .setStreamName(DeletedStreams.publicName(stream))
                .setStreamCreatedMillis(stream.createdMillis())
                .setOrigin(lineage.getOrigin())
                .setPromotions(promotions)
                .setBeforePromotion(promotions < lineage.getPromotions())
                .setRecordedMillis(stamp.nowMillis())
                .build();
        Optional<Row> repeated = command.getImported() ? Optional.empty() : repeated(image, erasure);
        List<MetadataRecord> records = new ArrayList<>();
        records.add(MetadataRecords.cluster(cluster.withNextUid(number + 1)));
        repeated.map(Row::gone).ifPresent(records::add);
        records.add(ErasureLedger.recordOf(ErasureEntry.newBuilder()
                .setNumber(number)
                .setErasure(erasure)
                .setSourceClusterId(command.getSourceClusterId())
                .setState(command.getImported() ? ErasureEntry.State.STATE_PENDING : ErasureEntry.State.STATE_APPLIED)
                .setNeededNumber(repeated.filter(row -> command.getFoundNothing()
                                && row.erasure().getPromotions() == promotions
                                && row.entry().getRepetitionsList().equals(List.of(given.getId()))
                                && stamp.nowMillis() - row.recordedMillis() < keptMillis(stream))
                        .map(row -> row.entry().getNeededNumber())
                        .orElse(number))
                .build()));
        lastPlace(image).map(ErasureLedger::recordOf).ifPresent(records::add);
        return Outcome.done(records);
    }

    private static Outcome repeat(MetadataImage image, Erasure erasure) {
        return Outcome.done(image.erasures().of(erasure.getStreamUid()).stream()
                .filter(row -> row.keysHash() == erasure.getKeyHashes().hashCode())
                .map(Row::entry)
                .filter(entry -> entry.getErasure().getCopiedFromList().equals(erasure.getCopiedFromList())
                        && entry.getRepetitionsCount() < 2
                        && !entry.getRepetitionsList().contains(erasure.getId()))
                .map(entry -> ErasureLedger.recordOf(
                        entry.toBuilder().addRepetitions(erasure.getId()).build()))
                .toList());
    }

    private static boolean isValid(Erasure erasure) {
        int keys = KeyHashes.count(erasure);
        return !erasure.getSalt().isEmpty()
                && keys > 0
                && keys <= MAX_KEYS
                && erasure.getEndsCount() == erasure.getOpenShardsCount()
                && Comparators.isInStrictOrder(erasure.getOpenShardsList(), Comparator.naturalOrder());
    }

    /** Returns the entry that a new one makes redundant, because it has the same keys and covers all of its offsets. */
    private static Optional<Row> repeated(MetadataImage image, Erasure erasure) {
        return image.erasures().of(erasure.getStreamUid()).stream()
                .filter(row -> row.state() == ErasureEntry.State.STATE_APPLIED
                        && row.keysHash() == erasure.getKeyHashes().hashCode())
                .filter(row -> {
                    Erasure earlier = row.erasure();
                    return earlier.getKeyHashes().equals(erasure.getKeyHashes())
                            && earlier.getCopiedFromList().equals(erasure.getCopiedFromList())
                            && earlier.getWithAggregates() == erasure.getWithAggregates()
                            && earlier.getNextShardNumber() <= erasure.getNextShardNumber()
                            && erasure.getOpenShardsList().stream()
                                    .allMatch(shard ->
                                            ErasureBounds.end(earlier, shard) <= ErasureBounds.end(erasure, shard));
                })
                .findFirst();
    }

    /** For so long, a search finds a key that was written. After that, a backup may have records of which the stream has no trace. */
    private static long keptMillis(StreamInfo stream) {
        return Math.min(
                stream.retention().toMillis(),
                stream.topic().isCompacted() ? stream.topic().deleteRetentionMillis() : Long.MAX_VALUE);
    }

    /** Returns the place of the last backup as a follower, unless it is one. Backups from before the ledger never said so. */
    public static Optional<ErasureFollower> lastPlace(MetadataImage image) {
        return image.cluster()
                .backupHistory()
                .last()
                .filter(backup -> image.erasures().followersOf(0).stream()
                        .noneMatch(place -> BackupHistory.isIn(backup, place.getName())))
                .map(BackupHistory::placeOf)
                .filter(name -> !name.isEmpty())
                .map(name -> ErasureFollower.newBuilder().setName(name).build());
    }

    private static Outcome advance(MetadataImage image, AdvanceErasures command) {
        return Outcome.done(image.erasures().unappliedOf(command.getStreamUid()).stream()
                .filter(row -> row.number() <= command.getThroughNumber()
                        && row.state().getNumber() < command.getStateValue())
                .map(row -> ErasureLedger.recordOf(
                        row.entry().toBuilder().setState(command.getState()).build()))
                .toList());
    }

    private static Outcome follow(MetadataImage image, ErasureFollower follower) {
        ErasureFollower before = image.erasures().followers().get(ErasureLedger.key(follower));
        if (before != null && before.equals(follower)) {
            return Outcome.UNCHANGED;
        }
        String name = follower.getName();
        if (name.isEmpty() || name.length() > MAX_NAME || name.chars().anyMatch(Character::isISOControl)) {
            return CommandRefusals.validation(
                    "The name of a follower must have 1 to " + MAX_NAME + " printable characters.");
        }
        long uid = follower.getStreamUid();
        if ((uid != 0 || !follower.getStreamName().isEmpty())
                && image.stream(follower.getStreamName())
                        .filter(stream -> stream.uid() == uid)
                        .isEmpty()) {
            return CommandRefusals.streamNotFound(follower.getStreamName());
        }
        if (Long.compareUnsigned(follower.getReceived(), image.cluster().nextUid()) >= 0
                || Long.compareUnsigned(follower.getApplied(), follower.getReceived()) > 0) {
            return CommandRefusals.validation("A follower cannot have applied entry " + follower.getApplied()
                    + " and received entry " + follower.getReceived() + "; list the erasures again.");
        }
        if (Math.max(follower.getStore().length(), follower.getClusterId().length()) > MAX_NAME) {
            return CommandRefusals.validation(
                    "The store and the cluster ID of a follower may have at most " + MAX_NAME + " characters.");
        }
        if (uid == 0 && before != null && follower.getApplied() < before.getApplied()) {
            // Several commands may save the ledger in a place at once.
            return Outcome.UNCHANGED;
        }
        int limit = uid == 0 ? MAX_PLACES : MAX_MIRRORS;
        if (before == null
                && image.erasures().followersOf(uid).stream()
                                .filter(other -> other.getStreamUid() == uid)
                                .count()
                        >= limit) {
            return CommandRefusals.inUse("The erasures already have " + limit
                    + (uid == 0 ? " places of backups" : " mirrors of stream " + follower.getStreamName())
                    + " as followers. Remove those that no longer exist with 'millrace erasure forget'.");
        }
        List<MetadataRecord> records = new ArrayList<>(List.of(ErasureLedger.recordOf(follower)));
        if (before == null && uid != 0) {
            // The other cluster has only one stream of this name, and applies its erasures to the deleted ones too.
            image.erasures().followers().values().stream()
                    .filter(other -> other.getName().equals(name)
                            && other.getStreamName().equals(follower.getStreamName()))
                    .forEach(other -> records.add(gone(other)));
        }
        return Outcome.done(records);
    }

    private static MetadataRecord gone(ErasureFollower follower) {
        return ErasureLedger.recordOf(ErasureRecord.newBuilder().setFollowerGone(follower));
    }

    private static Outcome forget(MetadataImage image, String name) {
        List<MetadataRecord> records = new ArrayList<>(image.erasures().followers().values().stream()
                .filter(follower -> follower.getName().equals(name))
                .map(ErasureCommands::gone)
                .toList());
        BackupHistory history = image.cluster().backupHistory();
        history.last()
                .filter(backup -> BackupHistory.isIn(backup, name))
                .map(backup -> new BackupHistory(
                        Optional.of(backup.toBuilder().clearPlace().build()), history.expectedMillis()))
                .ifPresent(without ->
                        records.add(MetadataRecords.cluster(image.cluster().withBackupHistory(without))));
        return records.isEmpty()
                ? CommandRefusals.validation(
                        "No mirror or place of backups is named " + name + "; see 'millrace erasure list'.")
                : Outcome.done(records);
    }

    /** Returns whether to propose the expiry. Its entry is stamped with the whole time, so it waits while a jump ahead would add to it. */
    public static boolean isExpiryDue(MetadataImage image, ClusterTime now) {
        long due = expired(image, now.expiryMillis()).limit(MAX_EXPIRED).count();
        return due > 0
                && (now.expiryMillis() == now.millis()
                        || expired(image, now.millis()).count() == due);
    }

    /** Returns the entries whose records nothing that the cluster knows of can bring back. */
    private static Stream<Row> expired(MetadataImage image, long nowMillis) {
        return image.erasures().rows().keySet().stream().flatMap(uid -> {
            // The source of a mirror stream is its follower too, but has had the entries first.
            boolean isCopy = image.stream(uid).filter(StreamInfo::isMirror).isPresent();
            List<ErasureFollower> followers = image.erasures().followersOf(uid).stream()
                    .filter(follower -> !isCopy || follower.getStreamUid() == 0)
                    .toList();
            return image.erasures().of(uid).stream()
                    .takeWhile(row -> nowMillis - row.recordedMillis() >= MIN_AGE.toMillis())
                    .filter(row -> row.state() == ErasureEntry.State.STATE_APPLIED
                            && followers.stream().noneMatch(follower -> needs(follower, row)));
        });
    }

    /** A backup's start is known by its command's clock, so a day is allowed for the difference. */
    private static boolean needs(ErasureFollower follower, Row row) {
        return follower.getApplied() < row.number()
                || (follower.getStreamUid() == 0
                        && follower.getOldestBackupMillis()
                                < row.recordedMillis() + Duration.ofDays(1).toMillis());
    }

    /**
     * Keeps the imported entries of a stream that becomes writable from covering the records that it will get.
     *
     * @param ends of its open shards, by number
     */
    public static List<MetadataRecord> afterPromotion(MetadataImage image, StreamInfo stream, Map<Integer, Long> ends) {
        return image.erasures().unappliedOf(stream.uid()).stream()
                .map(Row::entry)
                .map(entry -> ErasureLedger.recordOf(entry.toBuilder()
                        .setErasure(ErasureBounds.within(entry.getErasure(), stream.nextShardNumber(), ends))
                        .build()))
                .toList();
    }
}
