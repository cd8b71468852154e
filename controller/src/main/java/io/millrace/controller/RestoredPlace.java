package io.millrace.controller;

import io.millrace.common.file.DurableFiles;
import io.millrace.proto.api.v1.ErasureFollower;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The place of backups from which a controller was restored. Servers may have read copies at different paths, so it is not in the
 * restored metadata. The first leader adds its own to the followers of the ledger of erasures.
 */
public final class RestoredPlace {

    private static final String FILE = "restored-from";

    private RestoredPlace() {}

    /** @param directory that of the metadata */
    public static void write(Path directory, ErasureFollower place) throws IOException {
        DurableFiles.write(directory.resolve(FILE), place.toByteArray());
    }

    static Optional<ErasureFollower> read(Path directory) {
        Path file = directory.resolve(FILE);
        try {
            return Files.exists(file)
                    ? Optional.of(ErasureFollower.parseFrom(Files.readAllBytes(file)))
                    : Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }
}
