package io.millrace.backup.place;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Problem;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * A location that holds backups, each in its own folder, or one such folder. Names are relative to it and separated by '/'. Failures that a
 * user can fix, such as a missing bucket or denied access, are thrown as a {@link CommandFailure} that says how. Not thread-safe.
 */
public abstract class BackupPlace implements AutoCloseable {

    /** The file that makes a folder a complete backup. */
    public static final String MANIFEST = "manifest.json";

    /** The file with the hash of the manifest, which is written just before that. */
    public static final String MANIFEST_HASH = MANIFEST + ".sha256";

    /** Marks a backup that has begun. */
    public static final String STARTED = "started";

    /** Marks an unfinished backup whose command has ended. */
    public static final String INTERRUPTED = "interrupted";

    /** Marks a backup whose deletion has begun. It is deleted last. */
    public static final String PRUNED = "pruned";

    /** The folder in a backup that has the entries of its journal. */
    public static final String JOURNAL = "journal/";

    /** The prefix of the files that the backups of an incremental series share. */
    public static final String SHARED = "shared-records/";

    /** The folder that has the ledger of erasures. */
    public static final String ERASURES = "erasures";

    private final ObjectStore store;
    private final String prefix;

    /** @param prefix the prefix of all keys: empty, or ending in a slash */
    protected BackupPlace(ObjectStore store, String prefix) {
        this.store = store;
        this.prefix = prefix;
    }

    /** Returns the path or URL of a file or folder, or of the place itself if the name is empty. */
    public abstract String locate(String name);

    /** Returns the name by which a cluster knows the place. It has no options, and is the same for every spelling. */
    public String name() {
        return locate("");
    }

    /** Returns whether a name that a cluster has stands for this place. */
    public boolean isNamed(String name) {
        return name().equals(name);
    }

    /** Names the service that has the bucket, without credentials. It is empty for a directory. */
    public String store() {
        return "";
    }

    /** Returns false for a directory that does not exist. */
    public boolean isPresent() {
        return true;
    }

    /** Returns the place of which this one is a folder. Like the next two views, it is open as long as this one, and is not closed. */
    public BackupPlace parent() {
        return this;
    }

    /** Returns the place itself or, if it is read as of a time, a view that also has the files that were written since. */
    public BackupPlace latest() {
        return this;
    }

    /** If this is such a view, returns the place as of that time. */
    public Optional<BackupPlace> earlier() {
        return Optional.empty();
    }

    /** Creates a folder, if the store has such things, that only the owner of the backups can read. */
    public void makePrivate(String folder) {}

    /**
     * Starts a backup.
     *
     * @param folder its name
     * @param before the files of the previous backup, which may be reused
     * @throws CommandFailure if the folder exists
     */
    public abstract BackupDraft begin(String folder, KeptFiles before) throws IOException;

    /**
     * Like {@link #begin}, for a backup that shares its reusable files with the others of a series.
     *
     * @param warnings hears why files are copied instead
     */
    public BackupDraft beginInSeries(String folder, KeptFiles before, Consumer<String> warnings) throws IOException {
        throw CommandFailure.usage("--incremental is only for s3:// and azure://; leave it out, because the backups in "
                + locate("") + " already share files through hard links");
    }

    /** Like {@link #read}, in the place of which this one is a folder. */
    public Optional<InputStream> readBeside(String file) throws IOException {
        String parent = prefix.substring(0, prefix.lastIndexOf('/', prefix.length() - 2) + 1);
        return translate(() -> store.read(parent + file)).map(TranslatingStream::new);
    }

    /** Deletes a folder with all its files, except those that the store's retention policy keeps. */
    public void deleteFolder(String folder) throws IOException {
        for (String file : files(folder + "/").keySet()) {
            var unused = deleteUnlessLocked(file);
        }
        deleteEmptyFolders(folder + "/");
    }

    /** See {@link ObjectStore#deleteEmptyFolders}. */
    public void deleteEmptyFolders(String beginning) {
        run(() -> store.deleteEmptyFolders(prefix + beginning));
    }

    /** Returns the sorted names of the unfinished backups that {@link #folders} leaves out. */
    public List<String> drafts() throws IOException {
        return List.of();
    }

    /** Deletes one of the {@link #drafts}. If its command is still running, that fails. */
    public void deleteDraft(String name) throws IOException {
        deleteFolder(name);
    }

    public boolean exists(String file) {
        return translate(() -> store.exists(prefix + file));
    }

    /** Returns the folders directly in this place, in {@link BackupName#ORDER}. Not all of them need to be backups. */
    public List<String> folders() throws IOException {
        return translate(() -> store.folders(prefix)).stream()
                .filter(folder -> !folder.equals(BackupName.GUARD) && !folder.equals(ERASURES))
                .sorted(BackupName.ORDER)
                .toList();
    }

    /** Opens a file, or returns empty if it does not exist. The caller closes the stream. */
    public Optional<InputStream> read(String file) throws IOException {
        return translate(() -> store.read(prefix + file)).map(TranslatingStream::new);
    }

    /**
     * Returns whether a file must be restored from an archive before it can be read. This reads one byte, because the storage class does not
     * show whether an object has been restored.
     */
    public boolean isArchived(String file) throws IOException {
        try {
            store.read(prefix + file, 0, 1)
                    .orElseGet(InputStream::nullInputStream)
                    .close();
            return false;
        } catch (ObjectStoreException e) {
            if (e.problem() == Problem.ARCHIVED) {
                return true;
            }
            throw failure(e);
        }
    }

    /** Lists all files whose names have a prefix, with their sizes. */
    public Map<String, Long> files(String beginning) {
        return translate(() -> store.entries(prefix + beginning, "", ObjectStore.UNLIMITED)).stream()
                .collect(Collectors.toMap(entry -> entry.key().substring(prefix.length()), ObjectStore.Entry::size));
    }

    public void write(String file, Content contents) {
        run(() -> store.write(prefix + file, contents, ObjectStore.Traits.NONE));
    }

    /** Writes a file unless it exists, because some stores forbid replacing one. */
    public void mark(String file, String text) {
        if (!exists(file)) {
            write(file, Content.of(text.getBytes(StandardCharsets.UTF_8)));
        }
    }

    /** Copies a file within the store, and returns false if the source is missing or archived, or the target is locked. */
    boolean copy(String source, String file) {
        try {
            return store.copy(prefix + source, prefix + file);
        } catch (ObjectStoreException e) {
            if (e.problem() == Problem.LOCKED) {
                return false;
            }
            throw failure(e);
        }
    }

    /** Returns the noncurrent versions of its files. */
    public OldVersions oldVersions() {
        return new OldVersions(store, prefix);
    }

    /** See {@link ObjectStore#deleteUnlessLocked}. */
    public boolean deleteUnlessLocked(String file) {
        return translate(() -> store.deleteUnlessLocked(prefix + file));
    }

    /** Unlike the other methods, this throws an {@link ObjectStoreException}. See {@link ObjectStore#lock}. */
    Optional<ObjectStore.Lock> lock(String file) {
        return store.lock(prefix + file);
    }

    /** Unlike the other methods, this throws an {@link ObjectStoreException}. See {@link ObjectStore#extendLock}. */
    void extendLock(String file, ObjectStore.Lock lock) {
        store.extendLock(prefix + file, lock);
    }

    public void delete(String file) {
        run(() -> store.delete(prefix + file));
    }

    /** Closes the connections. */
    @Override
    public abstract void close();

    /** Makes a call to a store and translates its failure. */
    static <T> T translate(Supplier<T> call) {
        try {
            return call.get();
        } catch (ObjectStoreException e) {
            throw failure(e);
        }
    }

    private static void run(Runnable call) {
        translate(() -> {
            call.run();
            return true;
        });
    }

    static CommandFailure failure(ObjectStoreException e) {
        return CommandFailure.refused(String.valueOf(e.getMessage()), e);
    }

    /** Translates the failure to resume a download. */
    private static final class TranslatingStream extends FilterInputStream {

        TranslatingStream(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            try {
                return in.read();
            } catch (ObjectStoreException e) {
                throw failure(e);
            }
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            try {
                return in.read(buffer, offset, length);
            } catch (ObjectStoreException e) {
                throw failure(e);
            }
        }
    }
}
