package io.millrace.node.store.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * The disk under a store refuses or has lost something that only this process can have written: its state is in doubt, so
 * whoever catches this halts the process (the other replicas carry on, and a restart replays the log). Never an answer to a
 * client. The message is one that an operator can act on.
 */
public final class StorageFailedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private static final Pattern READ_ERROR =
            Pattern.compile("While (?:pread offset \\d+ len \\d+|reading file sequentially): (.*): [^:]*$");

    private final Kind kind;

    private StorageFailedException(Kind kind, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public static StorageFailedException of(Path directory, String doing, RocksDBException cause) {
        Kind kind = kindOf(cause);
        return new StorageFailedException(kind, kind.message(directory, doing) + ": " + cause.getMessage(), cause);
    }

    /** Corruption that was found before the last restart, which is there to cure it. */
    public static StorageFailedException stillDamaged(Path directory) {
        return new StorageFailedException(Kind.DAMAGED, Kind.DAMAGED.message(directory, "it was last in use"), null);
    }

    /** A read error that has ended the last run, and has lasted. */
    public static StorageFailedException stillUnreadable(Path directory, Path file) {
        return new StorageFailedException(
                Kind.DAMAGED,
                Kind.DAMAGED.message(directory, "reading " + file.getFileName() + ", which has bad sectors"),
                null);
    }

    /** Returns the file that RocksDB could not read, if that is the error. It says so only in its message. */
    public static Optional<String> unreadableFile(RocksDBException cause) {
        Matcher message = READ_ERROR.matcher(String.valueOf(cause.getMessage()));
        return message.find() ? Optional.of(message.group(1)) : Optional.empty();
    }

    /** Keys that lead to a block are corrupt or unreadable, which no copy of the block cures. */
    public static StorageFailedException keysDamaged(Path directory, DamagedStoreException cause) {
        Kind kind = cause.getCause() instanceof RocksDBException rocks
                        && unreadableFile(rocks).isPresent()
                ? Kind.UNREADABLE
                : Kind.DAMAGED;
        return new StorageFailedException(
                kind,
                kind.message(directory, "looking for a block that was replaced") + ": " + cause.getMessage(),
                cause);
    }

    /** A failure of a plain file operation in a store's directory. */
    public static StorageFailedException of(Path directory, String doing, IOException cause) {
        Kind kind = saysNoSpace(cause.getMessage()) ? Kind.DISK_FULL : Kind.IO_ERROR;
        return new StorageFailedException(kind, kind.message(directory, doing) + ": " + cause, cause);
    }

    public Kind kind() {
        return kind;
    }

    private static Kind kindOf(RocksDBException cause) {
        Status status = cause.getStatus();
        if (saysNoSpace(cause.getMessage()) || (status != null && status.getSubCode() == Status.SubCode.NoSpace)) {
            return Kind.DISK_FULL;
        }
        if (unreadableFile(cause).isPresent()) {
            return Kind.UNREADABLE;
        }
        // A file that RocksDB wrote and no longer finds is as lost as one that fails its checksum.
        boolean missing = String.valueOf(cause.getMessage()).contains("No such file or directory");
        return missing || (status != null && status.getCode() == Status.Code.Corruption) ? Kind.DAMAGED : Kind.IO_ERROR;
    }

    private static boolean saysNoSpace(@Nullable String message) {
        return message != null && message.contains("No space left on device");
    }

    /** What failed. */
    public enum Kind {
        /** No space left. */
        DISK_FULL("the disk is full"),
        /** Files of the store do not match their checksums. */
        DAMAGED("files are corrupt (the next start rebuilds the replica if there is another copy)"),
        /** The disk cannot read a file of RocksDB. That may pass, so it does not count as corruption yet. */
        UNREADABLE("a file cannot be read (if that lasts, the next start rebuilds the replica from another copy)"),
        /** Any other error of the disk or file system. */
        IO_ERROR("an I/O error occurred");

        private final String what;

        Kind(String what) {
            this.what = what;
        }

        String message(Path directory, String doing) {
            return "store " + directory + ": " + what + " while " + doing;
        }
    }
}
