package io.millrace.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.backup.place.BackupDraft;
import io.millrace.backup.place.BackupName;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.KeptFiles;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.hash.MessageDigests;
import io.millrace.controller.restore.RestoredMetadata;
import io.millrace.node.replica.offline.DecidedTransactions;
import io.millrace.node.tier.ObjectNames;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Problem;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.TransactionOutcome;
import io.millrace.proto.storage.v1.TransactionPhase;
import io.millrace.raft.checkpoint.FileHash;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * A complete backup in a place. Every file is checked against its hash as it is read.
 *
 * @param place where it is
 * @param folder its folder there, empty when it is the place
 * @param manifest what is in it
 * @param manifestHash hash of the manifest in hex, which stands for the whole backup
 */
public record Backup(BackupPlace place, String folder, BackupManifest manifest, String manifestHash) {

    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * Opens a backup, or the newest one of a place of backups.
     *
     * @throws CommandFailure when there is none, it is corrupt or of a newer format, or the names do not show which is the newest
     */
    public static Backup open(BackupPlace place) throws IOException {
        Optional<Backup> itself = read(place, "");
        if (itself.isPresent()) {
            return itself.get();
        }
        Backup last = newest(place)
                .orElseThrow(() -> CommandFailure.refused("there is no complete backup in " + place.locate("") + ": no "
                        + BackupManifest.FILE + " was found in it or in its subfolders"));
        checkIsNewest(last);
        return last;
    }

    /**
     * This does not choose the other backup, because one that was made of a lost cluster's remains may have older metadata and yet later
     * records.
     */
    private static void checkIsNewest(Backup last) throws IOException {
        if (last.followsEarlierNames()) {
            return;
        }
        Backup newest = last;
        for (String folder : last.place.folders()) {
            if (BackupName.isBefore(folder, last.folder)) {
                Optional<Backup> other = readable(last.place, folder, warning -> {});
                if (other.isPresent() && other.get().hasNewerMetadataThan(newest)) {
                    newest = other.get();
                }
            }
        }
        if (!newest.folder.equals(last.folder)) {
            throw CommandFailure.refused("it is unclear which backup is the latest: " + last.folder
                    + " has the last name, but " + newest.folder
                    + " has the newest metadata. Name the one to use, as in "
                    + newest.location() + "; " + last.whyOutOfOrder());
        }
    }

    /** Returns whether the name proves that this backup has all that was acknowledged before those with earlier names began. */
    boolean followsEarlierNames() {
        return BackupName.isNumbered(folder) && !manifest.salvaged();
    }

    /** Returns a clause on why this backup may have older metadata than one with an earlier name. */
    String whyOutOfOrder() {
        return manifest.salvaged()
                ? folder + " was made of data directories that may be out of date, so keep it in a place of its own"
                : "check the clocks of the machines that make backups, and delete a folder whose time is wrong";
    }

    /** A name without a number comes from the clock of the machine that made a backup, whereas the version of the metadata needs no clock. */
    boolean hasNewerMetadataThan(Backup other) {
        return manifest.clusterId().equals(other.manifest.clusterId())
                && manifest.metadataVersion() > other.manifest.metadataVersion();
    }

    /** Like {@link #read}, but passes over a manifest that is archived, corrupt or denied. Other failures of the store are thrown. */
    static Optional<Backup> readable(BackupPlace place, String folder, Consumer<String> warnings) throws IOException {
        try {
            return place.isArchived(in(folder, BackupManifest.FILE)) ? Optional.empty() : read(place, folder);
        } catch (CommandFailure e) {
            if (e.getCause() instanceof ObjectStoreException cause
                    && cause.problem() != Problem.ARCHIVED
                    && cause.problem() != Problem.DENIED) {
                throw e;
            }
            warnings.accept("warning: " + e.getMessage());
            return Optional.empty();
        }
    }

    /**
     * Opens one backup of a place.
     *
     * @throws CommandFailure when it is not there, is corrupt, or of a newer format
     */
    public static Backup open(BackupPlace place, String folder) throws IOException {
        return read(place, folder)
                .orElseThrow(() -> CommandFailure.refused(
                        place.locate(folder) + " is not a complete backup: it has no " + BackupManifest.FILE));
    }

    /** The newest complete backup of a place. */
    static Optional<Backup> newest(BackupPlace place) throws IOException {
        List<String> folders = new ArrayList<>(place.folders());
        Collections.reverse(folders);
        for (String folder : folders) {
            Optional<Backup> found = read(place, folder);
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    /**
     * The newest complete backup of a place that can be read now, for the next one to build on. One that its store has archived would take
     * hours to come back.
     *
     * @param passedOver hears a sentence for each one that is archived
     */
    static Optional<Backup> newestAtHand(BackupPlace place, Consumer<String> passedOver) throws IOException {
        List<String> folders = new ArrayList<>(place.folders());
        Collections.reverse(folders);
        for (String folder : folders) {
            if (place.isArchived(in(folder, BackupManifest.FILE))) {
                passedOver.accept(place.locate(folder) + " is archived, so its files cannot be reused");
                continue;
            }
            Optional<Backup> found = read(place, folder);
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    static Optional<Backup> read(BackupPlace place, String folder) throws IOException {
        String file = in(folder, BackupManifest.FILE);
        Optional<byte[]> written = bytes(place, file);
        if (written.isEmpty()) {
            return Optional.empty();
        }
        byte[] bytes = written.get();
        String hash = hash(bytes);
        byte[] hashFile = bytes(place, in(folder, BackupManifest.HASH_FILE)).orElse(new byte[0]);
        if (!new String(hashFile, StandardCharsets.UTF_8).startsWith(hash + " ")) {
            if (PruneJob.hasLostHash(place, folder) || !place.exists(file)) {
                // It is being pruned.
                return Optional.empty();
            }
            throw CommandFailure.refused("the backup is corrupt: " + place.locate(file) + " does not match the hash in "
                    + BackupManifest.HASH_FILE);
        }
        BackupManifest manifest;
        try {
            manifest = JSON.readValue(bytes, BackupManifest.class);
        } catch (JsonProcessingException e) {
            throw CommandFailure.refused(place.locate(file) + " cannot be read: " + e.getOriginalMessage());
        }
        if (manifest.format() > BackupManifest.FORMAT) {
            throw CommandFailure.refused(
                    place.locate(folder) + " has format " + manifest.format() + ", but this version supports format "
                            + BackupManifest.FORMAT + "; restore it with a newer version");
        }
        return Optional.of(new Backup(place, folder, manifest, hash));
    }

    private static String in(String folder, String file) {
        return folder.isEmpty() ? file : folder + "/" + file;
    }

    static Optional<byte[]> bytes(BackupPlace place, String file) throws IOException {
        Optional<InputStream> found = place.read(file);
        if (found.isEmpty()) {
            return Optional.empty();
        }
        try (InputStream in = found.get()) {
            return Optional.of(in.readAllBytes());
        }
    }

    static String hash(byte[] bytes) {
        return HexFormat.of().formatHex(MessageDigests.sha256().digest(bytes));
    }

    /** Writes the manifest, which makes the draft a backup. */
    static void finish(BackupDraft draft, BackupManifest manifest) throws IOException {
        byte[] bytes = JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(manifest);
        draft.write(
                BackupManifest.HASH_FILE,
                (hash(bytes) + "  " + BackupManifest.FILE + "\n").getBytes(StandardCharsets.UTF_8));
        draft.finish(BackupManifest.FILE, bytes);
    }

    /** Where it is, for a person. */
    public String location() {
        return place.locate(folder);
    }

    /** Returns the place that has its folder. It is open as long as {@link #place}. */
    public BackupPlace home() {
        return folder.isEmpty() ? place.parent() : place;
    }

    /** Where its manifest is, for a person. */
    String manifestLocation() {
        return location(BackupManifest.FILE);
    }

    private String location(String file) {
        return place.locate(in(folder, file));
    }

    /** All its files. */
    public List<StoredFile> files() {
        List<StoredFile> files = new ArrayList<>(manifest.files());
        manifest.groups().forEach(group -> files.addAll(group.files()));
        BackupManifest.Tier tier = manifest.tier();
        if (tier != null) {
            files.add(tier.rows());
            files.addAll(tier.copies());
        }
        return files;
    }

    /** What the next backup need not bring again. */
    KeptFiles kept() {
        return new KeptFiles(folder, files(), manifest.shared());
    }

    /**
     * Reads a file whole and checks it.
     *
     * @throws CommandFailure that names the file when it is missing or not as it was written
     */
    byte[] bytes(StoredFile file) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        copy(file, all);
        return all.toByteArray();
    }

    /** Copies a file and checks it on the way; see {@link #bytes(StoredFile)}. */
    public void copy(StoredFile file, OutputStream to) throws IOException {
        Optional<String> defect = tryToCopy(file, to);
        if (defect.isPresent()) {
            throw corrupt(defect.get());
        }
    }

    static CommandFailure corrupt(String defect) {
        return CommandFailure.refused("the backup is corrupt: " + defect);
    }

    /** Says what is wrong with a file, if it is missing or not as it was written. */
    Optional<String> defectOf(StoredFile file) throws IOException {
        return tryToCopy(file, OutputStream.nullOutputStream());
    }

    private Optional<String> tryToCopy(StoredFile file, OutputStream to) throws IOException {
        String shared = manifest.shared().get(file.name());
        String name = shared == null ? in(folder, file.name()) : shared;
        boolean beside = shared != null && folder.isEmpty();
        String source = place.locate(beside ? "../" + name : name);
        Optional<InputStream> found = beside ? place.readBeside(name) : place.read(name);
        if (found.isEmpty()) {
            return Optional.of(source + " is missing");
        }
        try (DigestInputStream hashing = new DigestInputStream(found.get(), MessageDigests.sha256())) {
            long bytes = hashing.transferTo(to);
            String hash = HexFormat.of().formatHex(hashing.getMessageDigest().digest());
            return bytes == file.bytes() && hash.equals(file.sha256())
                    ? Optional.empty()
                    : Optional.of(source + " has " + bytes + " bytes and SHA-256 " + hash + " instead of "
                            + file.bytes() + " and " + file.sha256());
        }
    }

    /** Reads the two copies of the metadata. */
    public RestoredMetadata metadata() throws IOException {
        byte[] cut = bytes(metadataFile(BackupJob.CUT));
        byte[] later = bytes(metadataFile(BackupJob.LATER));
        try {
            return RestoredMetadata.read(cut, later);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.refused(location() + ": " + e.getMessage());
        }
    }

    /** Returns what a backup's metadata says about transactions. */
    public static DecidedTransactions decidedTransactions(RestoredMetadata metadata) {
        Set<Long> undecided = new HashSet<>();
        Set<Long> committing = new HashSet<>();
        metadata.transactions().unfinished().forEach((number, state) -> {
            boolean commits = state.getPhase() == TransactionPhase.TRANSACTION_ENDING
                    && state.getOutcome() == TransactionOutcome.TRANSACTION_COMMITTED;
            (commits ? committing : undecided).add(number);
        });
        return new DecidedTransactions(metadata.transactions().nextNumber(), undecided, committing);
    }

    /**
     * The copy of a tiered object.
     *
     * @param listed what its name and size say about it
     */
    public record TierObject(StoredFile file, ObjectRow listed) {}

    /** Returns its copies of tiered objects, by their base keys. {@link #copy(StoredFile, OutputStream)} reads them. */
    public Map<String, TierObject> tierCopies() {
        BackupManifest.Tier tier = manifest.tier();
        Map<String, TierObject> copies = new HashMap<>();
        for (StoredFile file : tier == null ? List.<StoredFile>of() : tier.copies()) {
            String key = file.name().substring(file.name().indexOf('/') + 1);
            ObjectNames.parse(new ObjectStore.Entry(key, file.bytes()))
                    .ifPresent(row -> copies.put(ObjectNames.baseKey(row), new TierObject(file, row)));
        }
        return copies;
    }

    private StoredFile metadataFile(String directory) {
        return manifest().files().stream()
                .filter(file -> file.name().startsWith(directory + "/"))
                .findFirst()
                .orElseThrow(() -> CommandFailure.refused(
                        "the backup is corrupt: no file of " + directory + " in " + manifestLocation()));
    }

    /** Returns where a file of a group belongs in a directory. */
    Path target(BackupManifest.Group group, StoredFile file, Path directory) {
        String prefix = "group-" + group.group() + "/";
        Path target = directory
                .resolve(file.name()
                        .substring(Math.min(prefix.length(), file.name().length())))
                .normalize();
        if (!file.name().startsWith(prefix) || !target.startsWith(directory)) {
            throw corrupt("'" + file.name() + "' in " + manifestLocation() + " is not a valid file name");
        }
        return target;
    }

    private static boolean isCopyOf(StoredFile file, Path path) throws IOException {
        return Files.isRegularFile(path)
                && Files.size(path) == file.bytes()
                && HexFormat.of().formatHex(FileHash.of(path)).equals(file.sha256());
    }

    /** Copies the files of a group into a directory, and verifies them. Those that it has already are only verified. */
    public void copy(BackupManifest.Group group, Path to, Narrator narrator) throws IOException {
        AtomicLong done = new AtomicLong();
        try (ProgressDisplay progress = narrator.bytes("group " + group.group())) {
            for (StoredFile file : group.files()) {
                Path target = target(group, file, to);
                if (isCopyOf(file, target)) {
                    // The restore that wrote it may have been killed before it synced it.
                    DurableFiles.sync(target);
                } else {
                    Files.createDirectories(target.resolveSibling("."));
                    Files.deleteIfExists(target);
                    DurableFiles.write(target, out -> copy(file, out));
                }
                progress.update(done.addAndGet(file.bytes()), group.bytes(), "");
            }
        }
    }
}
