package io.millrace.backup;

import io.millrace.backup.BackupManifest.Origin;
import io.millrace.backup.place.BackupDraft;
import io.millrace.backup.place.StoredFile;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Notes which files a backup has fetched and which it has reused, so that it can be resumed and need not be read whole. One thread. */
final class Journal {
    private static final long MIN_BATCH_BYTES = 64L << 10;
    private static final long MAX_BATCH_BYTES = 256L << 20;

    /** An interruption loses one batch. */
    private static final int BATCHES = 32;

    private final BackupDraft draft;
    private final String clusterId;
    private final boolean isResumable;
    private final Set<String> reused = new HashSet<>();
    private int entries;

    /** @param isResumable whether a later backup can get the same files from the source */
    Journal(BackupDraft draft, String clusterId, boolean isResumable) {
        this.draft = draft;
        this.clusterId = clusterId;
        this.isResumable = isResumable;
    }

    /** Returns the size at which the files that were fetched of a part are stored and noted. */
    static long batchBytes(long partBytes) {
        return Math.max(MIN_BATCH_BYTES, Math.min(MAX_BATCH_BYTES, partBytes / BATCHES));
    }

    /** See {@link BackupDraft#reuse}. */
    Optional<StoredFile> reuse(String file, long bytes) throws IOException {
        Optional<StoredFile> found = draft.reuse(file, bytes);
        found.ifPresent(it -> reused.add(it.name()));
        return found;
    }

    /** See {@link BackupDraft#discard}. */
    void discard(String part) throws IOException {
        reused.removeIf(file -> file.startsWith(part + "/"));
        draft.discard(part);
    }

    /** Notes files that {@link BackupDraft#keepReusable} has stored. The parameters are those of a {@link JournalEntry}. */
    void fetched(int group, Origin origin, List<StoredFile> files) throws IOException {
        if (isResumable && !files.isEmpty()) {
            Map<String, String> locations =
                    files.stream().collect(Collectors.toMap(StoredFile::name, draft::locate, (one, same) -> one));
            new JournalEntry(clusterId, group, origin, files, locations).writeTo(draft, entries++);
        }
    }

    /** Returns the names of the files that were not fetched. */
    Set<String> reused() {
        return Set.copyOf(reused);
    }
}
