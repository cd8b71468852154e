package io.millrace.node.store.reclaim;

import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.files.StoreDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** A store whose files have been rewritten. Some old files outlive that, because readers or checkpoints still use them. */
public final class PurgedStore {

    private final List<Path> old;
    private final BooleanSupplier current;
    private final StoreDirectories directories;

    PurgedStore(List<Path> old, BooleanSupplier current, StoreDirectories directories) {
        this.directories = directories;
        this.old = List.copyOf(old);
        this.current = current;
    }

    /** Returns a file or directory with old contents that still exists. If there is none, no crash can bring one back. */
    public Optional<Path> remaining() {
        Optional<Path> remaining = old.stream().filter(Files::exists).findFirst();
        if (remaining.isEmpty()) {
            try {
                directories.syncDeletions();
            } catch (IOException e) {
                throw StorageFailedException.of(directories.base(), "finishing an erasure", e);
            }
        }
        return remaining;
    }

    /** Returns false if the store has since been closed, or replaced with another replica's files. */
    public boolean isCurrent() {
        return current.getAsBoolean();
    }
}
