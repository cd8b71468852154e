package io.millrace.node.store.reclaim;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** A store whose files have been rewritten. Some old files outlive that, because readers or checkpoints still use them. */
public final class PurgedStore {

    private final List<Path> old;
    private final BooleanSupplier current;

    PurgedStore(List<Path> old, BooleanSupplier current) {
        this.old = List.copyOf(old);
        this.current = current;
    }

    /** Returns a file or directory with old contents that still exists, if there is one. */
    public Optional<Path> remaining() {
        return old.stream().filter(Files::exists).findFirst();
    }

    /** Returns false if the store has since been closed, or replaced with another replica's files. */
    public boolean isCurrent() {
        return current.getAsBoolean();
    }
}
