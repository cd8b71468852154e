package io.millrace.backup.place;

import io.millrace.common.hash.MessageDigests;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStore.Version;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Problem;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * One sweep that frees the space that a bucket with versioning keeps for deleted files. It never deletes a current version of them.
 *
 * <p>Noncurrent versions are how an operator undoes a mistaken or malicious deletion, and not every store records when a file was deleted.
 * A sweep therefore only lists unwanted files in a note, and destroys their versions once that note is a week older than the last
 * write to the place. Both times are the store's, so a wrong clock on this machine cannot shorten the week. Not thread-safe.
 */
public final class OldVersions {
    /** How long a deletion can be undone. */
    public static final Duration GRACE = Duration.ofDays(7);

    private static final String NOTES = "deleted-files/";
    private static final Pattern NOTE = Pattern.compile(NOTES + "[0-9a-f]{64}");

    private final ObjectStore store;
    private final String prefix;
    private final Map<String, List<Version>> unwanted = new TreeMap<>();
    private final List<Version> notes = new ArrayList<>();
    private final Map<String, List<Version>> deletedNotes = new TreeMap<>();
    private Instant now = Instant.EPOCH;
    private long freedBytes;
    private long waitingBytes;
    private long lockedBytes;

    /**
     * What a sweep has done.
     *
     * @param waitingBytes the size of the versions that are left until {@link #GRACE} has passed
     * @param lockedBytes the size of the versions that are left because of a retention period
     * @param obstacle why the bucket may have more of them, or empty
     */
    public record Swept(long freedBytes, long waitingBytes, long lockedBytes, String obstacle) {
        public static final Swept NOTHING = new Swept(0, 0, 0, "");
    }

    OldVersions(ObjectStore store, String prefix) {
        this.store = store;
        this.prefix = prefix;
    }

    /** Destroys the noncurrent versions and the delete markers of some files, which a predicate selects by their names in the place. */
    public Swept sweep(Predicate<String> isUnwanted) {
        return BackupPlace.translate(() -> {
            try {
                if (store.mayKeepVersions()) {
                    sweepListed(isUnwanted);
                }
                return new Swept(freedBytes, waitingBytes, lockedBytes, "");
            } catch (ObjectStoreException e) {
                if (e.problem() == Problem.BUSY || e.problem() == Problem.NO_RESPONSE) {
                    throw e;
                }
                // An operator may withhold these permissions on purpose, and some stores lack the calls.
                return new Swept(
                        0,
                        0,
                        0,
                        e.problem() == Problem.DENIED
                                ? "that needs s3:ListBucketVersions and s3:DeleteObjectVersion, or Azure's role Storage Blob Data Owner"
                                : String.valueOf(e.getMessage()));
            }
        });
    }

    /** The listing ends before the first deletion, which could invalidate its position. */
    private void sweepListed(Predicate<String> isUnwanted) {
        store.visitVersions(prefix, version -> see(version, isUnwanted));
        for (Version note : notes) {
            boolean isDue = Duration.between(note.written(), now).compareTo(GRACE) >= 0;
            boolean isDone = isDue;
            for (String key : read(note)) {
                List<Version> versions = Objects.requireNonNullElseGet(unwanted.remove(key), ArrayList::new);
                if (isDue) {
                    isDone &= destroy(versions);
                } else {
                    waitingBytes += bytes(versions);
                }
            }
            if (isDone) {
                var unused = store.deleteUnlessLocked(note.key());
            }
        }
        deletedNotes.values().forEach(this::destroy);
        if (!unwanted.isEmpty()) {
            unwanted.values().forEach(versions -> waitingBytes += bytes(versions));
            byte[] note = String.join("\n", unwanted.keySet()).getBytes(StandardCharsets.UTF_8);
            String name = HexFormat.of().formatHex(MessageDigests.sha256().digest(note));
            store.write(prefix + NOTES + name, Content.of(note), ObjectStore.Traits.NONE);
        }
    }

    private void see(Version version, Predicate<String> isUnwanted) {
        String name = version.key().substring(prefix.length());
        boolean isNote = NOTE.matcher(name).matches();
        if (version.written().isAfter(now) && !version.written().equals(Instant.MAX)) {
            now = version.written();
        }
        if (version.kind() == Version.Kind.CURRENT) {
            if (isNote) {
                notes.add(version);
            }
        } else if (isNote || isUnwanted.test(name)) {
            (isNote ? deletedNotes : unwanted)
                    .computeIfAbsent(version.key(), key -> new ArrayList<>())
                    .add(version);
        }
    }

    /** Another pruner may have deleted the note. */
    private List<String> read(Version note) {
        try (InputStream in = store.read(note.key()).orElseGet(InputStream::nullInputStream)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        } catch (IOException e) {
            throw new ObjectStoreException("cannot read " + note.key() + ": " + e.getMessage(), e);
        }
    }

    private static long bytes(List<Version> versions) {
        return versions.stream().mapToLong(Version::size).sum();
    }

    /** Returns whether all versions of a file are gone. A delete marker goes last, because its deletion would bring back what is left. */
    private boolean destroy(List<Version> versions) {
        versions.sort(Comparator.comparing(version -> version.kind() == Version.Kind.DELETE_MARKER));
        boolean isLocked = false;
        for (Version version : versions) {
            isLocked = isLocked || !destroy(version);
            lockedBytes += isLocked ? version.size() : 0;
            freedBytes += isLocked ? 0 : version.size();
        }
        return !isLocked;
    }

    private boolean destroy(Version version) {
        try {
            store.deleteVersion(version);
            return true;
        } catch (ObjectStoreException e) {
            if (e.problem() != Problem.LOCKED) {
                throw e;
            }
            return false;
        }
    }
}
