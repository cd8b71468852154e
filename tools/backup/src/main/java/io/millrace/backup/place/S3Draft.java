package io.millrace.backup.place;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.file.FileTree;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.FileContent;
import io.millrace.raft.checkpoint.CheckpointCopy.Earlier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;

/**
 * A {@link BackupDraft} in an S3 bucket. Files are gathered in a local directory, one part at a time. Files that the previous backup contains
 * are copied within the store, and the others are uploaded.
 */
final class S3Draft implements BackupDraft {

    private final BackupPlace place;
    private final String folder;
    private final Scratch scratch;
    private final ScratchDirectory directory;

    /** The files of the previous backup, by the hash of their contents. */
    private final Map<String, String> there = new HashMap<>();

    private final Map<String, Long> kept = new HashMap<>();
    private boolean complete;

    private S3Draft(BackupPlace place, String folder, Scratch scratch, ScratchDirectory directory) {
        this.place = place;
        this.folder = folder;
        this.scratch = scratch;
        this.directory = directory;
    }

    static S3Draft create(BackupPlace place, String folder, KeptFiles before, Scratch scratch) throws IOException {
        S3Draft draft = new S3Draft(place, folder, scratch, ScratchDirectory.in(scratch.directory()));
        before.files().forEach(file -> draft.there.put(file.sha256(), before.folder() + "/" + file.name()));
        return draft;
    }

    @Override
    public void checkRoom(long bytes) throws IOException {
        scratch.check(bytes);
    }

    @Override
    public Path gather(String part) {
        return directory.path().resolve(part);
    }

    /** Earlier files are of no use here, because they would have to be downloaded. */
    @Override
    public Earlier earlier(String part) {
        return Earlier.NONE;
    }

    @Override
    public long keep(String part, List<StoredFile> files, LongConsumer onBytes) throws IOException {
        long sent = 0;
        for (StoredFile file : files) {
            String name = folder + "/" + file.name();
            String source = there.get(file.sha256());
            if (source == null || !place.copy(source, name)) {
                place.write(name, new FileContent(gather(file.name()), file.bytes(), Optional.of(file.sha256())));
                sent += file.bytes();
            }
            kept.put(name, file.bytes());
            onBytes.accept(file.bytes());
        }
        FileTree.delete(gather(part));
        return sent;
    }

    @Override
    public void write(String file, byte[] bytes) {
        place.write(folder + "/" + file, Content.of(bytes));
        kept.put(folder + "/" + file, (long) bytes.length);
    }

    /** First checks that all files still exist, because a lifecycle rule or a user may have deleted some. */
    @Override
    public void finish(String file, byte[] bytes) {
        Map<String, Long> found = place.files(folder + "/");
        if (!found.equals(kept)) {
            String name = kept.entrySet().stream()
                    .filter(entry -> !entry.getValue().equals(found.get(entry.getKey())))
                    .map(Map.Entry::getKey)
                    .findFirst()
                    .orElse(folder);
            throw CommandFailure.refused("the backup cannot be finished: " + place.locate(name)
                    + " changed after it was written; check whether something deletes objects there");
        }
        write(file, bytes);
        complete = true;
    }

    @Override
    public void close() throws IOException {
        directory.close();
        if (!complete) {
            place.files(folder + "/").keySet().forEach(place::delete);
        }
    }
}
