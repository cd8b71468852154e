package io.millrace.backup;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.backup.place.BackupName;
import io.millrace.backup.place.BackupPlace;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Problem;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.api.v1.ListErasuresResponse;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The ledgers of erasures that a place of backups keeps: that of the backups' cluster, and those of the clusters restored from it. This
 * is what one reading has found. Not thread-safe.
 *
 * <p>A file never changes, and its name has its hash. The ranges of a cluster's files form a chain from 0, so a missing one shows. A new
 * file absorbs the last ones until they are much larger, so their number grows with the logarithm of the entries. A file is deleted only
 * after one that replaces it exists, so any number of commands may read, save and prune at once.
 */
public final class SavedLedger {

    /** A backup's start is known by its command's clock, and an erasure's time by the cluster's. */
    private static final Duration CLOCK_ERROR = Duration.ofDays(1);

    private static final int MAX_READINGS = 100;

    private final BackupPlace place;
    private final List<LedgerFile> files;
    private final Map<String, Chain> chains = new TreeMap<>();

    /** The intact files of one cluster, as far as they leave no gap. */
    private static final class Chain {
        final List<LedgerFile> links = new ArrayList<>();
        final NavigableMap<Long, ErasureEntry> entries = new TreeMap<>();
        long listedThrough;
        String defect = "";

        long through() {
            return links.isEmpty() ? 0 : links.getLast().through();
        }
    }

    private SavedLedger(BackupPlace place, List<LedgerFile> files) {
        this.place = place;
        this.files = files;
    }

    /** Reads the files of a place, some of which may be corrupt. */
    static SavedLedger in(BackupPlace place) throws IOException {
        List<LedgerFile> listed = list(place);
        for (int reading = 0; reading < MAX_READINGS; reading++) {
            SavedLedger found = new SavedLedger(place, listed);
            for (LedgerFile file : listed) {
                found.take(file);
            }
            // A listing can miss both a file and the one that replaces it meanwhile.
            listed = list(place);
            if (listed.equals(found.files)) {
                return found;
            }
        }
        throw CommandFailure.refused(
                "the files in " + place.locate(BackupPlace.ERASURES) + " keep changing; try again");
    }

    /**
     * Reads what applies to a backup.
     *
     * @throws CommandFailure if a file is corrupt or missing
     */
    public static SavedLedger of(Backup backup) throws IOException {
        SavedLedger ledger = in(backup.home().latest());
        for (Chain chain : ledger.chains.values()) {
            if (chain.through() < chain.listedThrough) {
                throw CommandFailure.refused("the ledger of erasures is corrupt: " + chain.defect
                        + ". If the cluster still runs, 'millrace erasure save' repairs it. Otherwise put the file back, or"
                        + " move the folder away and repeat the erasures after the restore");
            }
        }
        return ledger;
    }

    private static List<LedgerFile> list(BackupPlace place) {
        return place.files(BackupPlace.ERASURES + "/").entrySet().stream()
                .flatMap(file -> LedgerFile.parse(file.getKey(), file.getValue()).stream())
                .sorted(LedgerFile.ORDER)
                .toList();
    }

    private void take(LedgerFile file) throws IOException {
        Chain chain = chains.computeIfAbsent(file.clusterId(), first -> new Chain());
        chain.listedThrough = Math.max(chain.listedThrough, file.through());
        if (file.after() > chain.through()) {
            if (chain.defect.isEmpty()) {
                chain.defect = "the file before " + place.locate(file.name()) + " is missing";
            }
            return;
        }
        boolean isNeeded = file.through() > chain.through();
        // A backup that is only there as of an earlier time may need entries that were pruned since.
        if (isNeeded || place.earlier().isPresent()) {
            Optional<List<ErasureEntry>> entries = read(file, chain);
            entries.ifPresent(all -> all.forEach(entry -> chain.entries.putIfAbsent(entry.getNumber(), entry)));
            if (isNeeded && entries.isPresent()) {
                chain.links.add(file);
                chain.defect = "";
            }
        }
    }

    private Optional<List<ErasureEntry>> read(LedgerFile file, Chain chain) throws IOException {
        String defect = place.locate(file.name()) + " does not match the hash in its name";
        try {
            for (BackupPlace view :
                    Stream.concat(Stream.of(place), place.earlier().stream()).toList()) {
                Optional<byte[]> bytes = Backup.bytes(view, file.name())
                        .filter(found -> Backup.hash(found).equals(file.sha256()));
                if (bytes.isPresent()) {
                    return Optional.of(
                            ListErasuresResponse.parseFrom(bytes.get()).getEntriesList());
                }
            }
        } catch (InvalidProtocolBufferException e) {
            defect = place.locate(file.name()) + " cannot be read";
        } catch (CommandFailure e) {
            if (!(e.getCause() instanceof ObjectStoreException cause && cause.problem() == Problem.ARCHIVED)) {
                throw e;
            }
            defect = place.locate(file.name()) + " is archived";
        }
        chain.defect = defect;
        return Optional.empty();
    }

    /** Returns each cluster's entries by their numbers. A restored cluster comes after the one whose backup it was. */
    public List<ListErasuresResponse> ledgers() {
        return chains.entrySet().stream()
                .sorted(Comparator.comparingLong(chain -> chain.getValue().through()))
                .map(chain -> ListErasuresResponse.newBuilder()
                        .setClusterId(chain.getKey())
                        .addAllEntries(chain.getValue().entries.values())
                        .build())
                .toList();
    }

    /** Returns the number up to which a cluster's entries are saved and intact. */
    long through(String clusterId) {
        Chain chain = chains.get(clusterId);
        return chain == null ? 0 : chain.through();
    }

    /**
     * Saves entries, and replaces any corrupt file with them.
     *
     * @param later all that the cluster has above {@link #through}
     * @return the number up to which they are saved now
     */
    long add(String clusterId, List<ErasureEntry> later) {
        Chain chain = chains.getOrDefault(clusterId, new Chain());
        long through = Math.max(
                chain.listedThrough, later.isEmpty() ? 0 : later.getLast().getNumber());
        if (through == chain.through()) {
            return through;
        }
        long after = chain.through();
        long bytes = later.stream().mapToLong(ErasureEntry::getSerializedSize).sum();
        for (LedgerFile link : chain.links.reversed()) {
            if (link.bytes() > 2 * bytes) {
                break;
            }
            after = link.after();
            bytes += link.bytes();
        }
        List<ErasureEntry> entries =
                new ArrayList<>(chain.entries.tailMap(after, false).values());
        entries.addAll(later);
        write(clusterId, after, through, entries);
        return through;
    }

    /** Gives another place all entries, in one file for each cluster. */
    void copyTo(BackupPlace other) {
        SavedLedger copy = new SavedLedger(other, List.of());
        chains.forEach((cluster, chain) -> copy.write(cluster, 0, chain.through(), chain.entries.values()));
    }

    /** Removes the entries that are older than all backups of the place, and the files that a retention policy had kept. */
    void prune() throws IOException {
        if (files.isEmpty()) {
            return;
        }
        long oldestMillis = oldestBackupMillis(place);
        chains.forEach((cluster, chain) -> {
            List<ErasureEntry> needed = chain.entries.values().stream()
                    .filter(entry -> mayFollow(entry.getErasure(), oldestMillis))
                    .toList();
            if (needed.size() < chain.entries.size()) {
                write(cluster, 0, chain.through(), needed);
            } else {
                chain.links.forEach(link -> delete(file -> link.replaces(file) && !chain.links.contains(file)));
            }
        });
    }

    /** Returns whether a name is that of a file which an intact one has replaced. */
    boolean isReplaced(String name) {
        return LedgerFile.parse(name, 0)
                .filter(file -> chains.getOrDefault(file.clusterId(), new Chain()).links.stream()
                        .anyMatch(link -> link.replaces(file)))
                .isPresent();
    }

    private void write(String clusterId, long after, long through, Collection<ErasureEntry> entries) {
        byte[] bytes = ListErasuresResponse.newBuilder()
                .setClusterId(clusterId)
                .addAllEntries(entries)
                .build()
                .toByteArray();
        LedgerFile file = new LedgerFile(clusterId, after, through, Backup.hash(bytes), bytes.length);
        place.makePrivate(BackupPlace.ERASURES);
        place.write(file.name(), Content.of(bytes));
        delete(file::replaces);
    }

    private void delete(Predicate<LedgerFile> isRedundant) {
        try {
            files.stream().filter(isRedundant).forEach(file -> {
                var unused = place.deleteUnlessLocked(file.name());
            });
        } catch (CommandFailure e) {
            // Readers pass over these files, so the credentials need not be able to delete.
            if (!(e.getCause() instanceof ObjectStoreException cause && cause.problem() == Problem.DENIED)) {
                throw e;
            }
        }
    }

    /** Returns whether an erasure may have happened after a time that a command's clock has shown. */
    public static boolean mayFollow(Erasure erasure, long millis) {
        return erasure.getRecordedMillis() + CLOCK_ERROR.toMillis() > millis;
    }

    /** Returns a time before which no backup of a place began, finished or not; 0 if that is unknown. */
    static long oldestBackupMillis(BackupPlace place) throws IOException {
        Map<String, Long> began = new HashMap<>();
        // A draft that is finished between the two listings is in both.
        for (String folder :
                Stream.concat(place.drafts().stream(), place.folders().stream()).toList()) {
            if (place.exists(folder + "/" + BackupPlace.PRUNED) && !place.exists(folder + "/" + BackupPlace.MANIFEST)) {
                continue;
            }
            BackupName.began(folder).ifPresent(time -> began.put(folder, time.toEpochMilli()));
            // The remains of a lost cluster can be of any age.
            Backup.readable(place, folder, unreadable -> began.replace(folder, 0L))
                    .map(Backup::manifest)
                    .ifPresent(manifest -> began.put(
                            folder,
                            manifest.salvaged()
                                    ? 0
                                    : Instant.parse(manifest.created()).toEpochMilli()));
        }
        return began.values().stream().min(Comparator.naturalOrder()).orElse(0L);
    }
}
