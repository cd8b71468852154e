package io.millrace.node.rig;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A file or a directory of a {@link SimulatedDisk}. Hard links are several names of one inode. */
sealed interface Inode {

    /**
     * The store only appends to a file, so a length says what is durable. A change within that length counts as durable too, which
     * makes injected corruption outlast a crash.
     */
    final class File implements Inode {
        long syncedBytes;

        /** The contents, once they cannot be read from the real file, because that is deleted or belongs to a later moment. */
        byte @Nullable [] contents;
    }

    /** The names that a program sees are the durable ones with all pending changes. */
    final class Directory implements Inode {
        final Map<String, Inode> names = new TreeMap<>();
        final Map<String, Inode> durable = new TreeMap<>();
        final List<Change> pending = new ArrayList<>();

        void change(Change change) {
            change.applyTo(names);
            pending.add(change);
        }

        /** Changes a name for good. Null removes it. */
        void settle(String name, @Nullable Inode inode) {
            pending.replaceAll(change -> change.without(name));
            pending.removeIf(change -> change.removed() == null && change.added() == null);
            Change change = new Change(name, inode == null ? null : name, inode);
            change.applyTo(names);
            change.applyTo(durable);
        }

        void sync() {
            durable.clear();
            durable.putAll(names);
            pending.clear();
        }
    }

    /** A creation, a deletion or a rename, which reaches the disk whole or not at all. */
    record Change(
            @Nullable String removed,
            @Nullable String added,
            @Nullable Inode inode) {

        void applyTo(Map<String, Inode> names) {
            if (removed != null) {
                names.remove(removed);
            }
            if (added != null) {
                names.put(added, inode);
            }
        }

        Change without(String name) {
            return new Change(name.equals(removed) ? null : removed, name.equals(added) ? null : added, inode);
        }
    }
}
