package io.millrace.chaos.crash;

import java.util.List;
import java.util.regex.Pattern;

/**
 * One traced call. Files and directories have numbers, which unlike inodes are never reused.
 *
 * @param file what is named, written or synced
 * @param path its name, relative to the traced directory
 * @param source its existing name for a link or a rename, and otherwise empty
 * @param offset the position of a write, or the size after a truncation
 * @param names the changes of directories, which happen together or not at all
 * @param end the length of the trace in bytes after this call
 */
@SuppressWarnings("ArrayRecordComponent") // The data is shared without copying, and operations are never compared.
record Operation(Call type, int file, String path, String source, int offset, byte[] data, List<Name> names, long end) {

    private static final Pattern METADATA_LOG = Pattern.compile("[-0-9a-f]{28}0{8}(?=/|$)");
    private static final Pattern DATA_LOG = Pattern.compile("[-0-9a-f]{36}(?=/|$)");
    private static final Pattern NUMBER = Pattern.compile("[0-9a-f]{16,}|[0-9]+");

    /** In the order of {@code trace.c}. */
    enum Call {
        CREATE,
        MKDIR,
        LINK,
        RENAME,
        UNLINK,
        WRITE,
        TRUNCATE,
        SYNC
    }

    /** Makes an entry of a directory refer to a file, or removes it. */
    record Name(int directory, String name, int file) {
        static final int REMOVED = -1;
    }

    /** Returns what the call has in common with the same step on other files, such as {@code SYNC data/packs/N.pack}. */
    String kind() {
        String groups = DATA_LOG.matcher(METADATA_LOG.matcher(path).replaceAll("metadata"))
                .replaceAll("group");
        return type + " " + NUMBER.matcher(groups).replaceAll("N");
    }
}
