package io.millrace.raft.checkpoint;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Copies files of a checkpoint into a directory, for a backup.
 * Files that an earlier backup has already are not sent again. Blocks; one thread.
 */
public final class CheckpointCopy {

    private final CheckpointSource source;
    private final Path dir;
    private final Earlier earlier;
    private final Progress progress;

    /** What an earlier backup has. */
    public interface Earlier {

        /** Nothing. */
        Earlier NONE = (name, size) -> Optional.empty();

        /** A file that has this name and size, and may be the same. */
        Optional<KnownFile> candidate(String name, long size);
    }

    /** Hears how a copy gets on. What it throws ends the copy. */
    @FunctionalInterface
    public interface Progress {

        /** Bytes of all files together, before the first of them is copied. */
        default void begins(long bytes) throws IOException {
            // Not everybody wants to know.
        }

        /** So many bytes more have come. */
        void copied(long bytes);
    }

    /**
     * A file of an earlier backup.
     *
     * @param path where it is
     * @param sha256 its hash in hex
     */
    public record KnownFile(Path path, String sha256) {}

    /**
     * A copied file.
     *
     * @param name relative to the directory, with '/'
     * @param bytes size
     * @param sha256 its hash in hex
     */
    public record CopiedFile(String name, long bytes, String sha256) {}

    /**
     * A copied checkpoint.
     *
     * @param position log entry with which it ends
     * @param files by name
     * @param sentBytes bytes that came over the network; the rest was there
     */
    public record Copied(LogPosition position, List<CopiedFile> files, long sentBytes) {
        public Copied {
            files = List.copyOf(files);
        }
    }

    /**
     * Copies nothing yet.
     *
     * @param dir a directory that is made; what is in there is deleted
     * @param earlier what need not be sent
     * @param progress hears how it gets on
     */
    public CheckpointCopy(CheckpointSource source, Path dir, Earlier earlier, Progress progress) {
        this.source = source;
        this.dir = dir.toAbsolutePath();
        this.earlier = earlier;
        this.progress = progress;
    }

    /** Copies some of the files. They and the directory are synced to disk when it returns. */
    public Copied run(List<Checkpoint.File> wanted) throws IOException {
        StagedFiles files =
                new StagedFiles(dir.resolve("..").normalize(), String.valueOf(dir.getFileName()), bytes -> {});
        progress.begins(wanted.stream().mapToLong(Checkpoint.File::size).sum());
        files.begin();
        List<CopiedFile> copied = new ArrayList<>();
        long sent = 0;
        for (Checkpoint.File file : wanted) {
            KnownFile known = earlier.candidate(file.name(), file.size()).orElse(null);
            if (known != null && known.sha256().equals(source.hash(file)) && Files.isRegularFile(known.path())) {
                files.adopt(file.name(), known.path());
                copied.add(hashed(file, known));
            } else {
                copied.add(new CopiedFile(file.name(), file.size(), source.fetch(file, dir, progress::copied)));
                sent += file.size();
            }
        }
        files.sync();
        return new Copied(source.position(), copied, sent);
    }

    /** What was adopted is hashed too: the earlier backup may have been corrupt since. */
    private CopiedFile hashed(Checkpoint.File file, KnownFile known) throws IOException {
        Path path = dir.resolve(file.name());
        String sha256 = HexFormat.of().formatHex(FileHash.of(path));
        if (!known.sha256().equals(sha256)) {
            // Not CORRUPT, which would have the replicas verified.
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "the earlier backup is corrupt: " + known.path()
                            + " does not match the hash in its manifest. Its other files may be the last copy of expired"
                            + " records, so keep it, and back up again with --full");
        }
        return new CopiedFile(file.name(), file.size(), sha256);
    }
}
