package io.millrace.raft.checkpoint;

import io.millrace.common.file.DurableFiles;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogPosition;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;

/** A checkpoint of this process. Nothing is linked, so a backup shares no file with a server. */
public record LocalCheckpoint(Checkpoint checkpoint) implements CheckpointSource {

    @Override
    public LogPosition position() {
        return checkpoint.position();
    }

    @Override
    public List<Checkpoint.File> files() {
        return checkpoint.files();
    }

    @Override
    public String fetch(Checkpoint.File file, Path directory, LongConsumer onBytes) throws IOException {
        Path target = directory.resolve(file.name());
        Files.createDirectories(Objects.requireNonNull(target.getParent()));
        try (DigestInputStream in = new DigestInputStream(checkpoint.read(file.name(), 0), MessageDigests.sha256())) {
            DurableFiles.write(target, in::transferTo);
            onBytes.accept(file.size());
            return HexFormat.of().formatHex(in.getMessageDigest().digest());
        }
    }

    @Override
    public String hash(Checkpoint.File file) throws IOException {
        try (InputStream in = checkpoint.read(file.name(), 0)) {
            return HexFormat.of().formatHex(FileHash.of(in));
        }
    }
}
