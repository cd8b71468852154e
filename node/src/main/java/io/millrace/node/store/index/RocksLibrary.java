package io.millrace.node.store.index;

import io.millrace.common.file.FileTree;
import io.millrace.common.file.NativeLibraries;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/**
 * RocksDB's native part, which its jar unpacks before the JVM can load it. RocksDB deletes the 17 MB when the JVM ends in order; here they
 * are gone as soon as they are loaded, so that processes that are killed do not fill the directory for temporary files.
 */
public final class RocksLibrary {

    /** RocksDB's own setting: a directory to unpack to. What is there is not ours to delete. */
    private static final String DIRECTORY = "ROCKSDB_SHAREDLIB_DIR";

    private static boolean loaded;

    private RocksLibrary() {}

    /** Loads it, once in the life of this process. */
    public static synchronized void load() {
        if (loaded) {
            return;
        }
        if (System.getenv(DIRECTORY) == null) {
            try {
                Path unpacked = Files.createTempDirectory(NativeLibraries.directory(), "millrace-rocksdb-");
                try {
                    NativeLibraryLoader.getInstance().loadLibrary(unpacked.toString());
                } finally {
                    FileTree.delete(unpacked);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(
                        "cannot unpack RocksDB's library into " + NativeLibraries.directory()
                                + "; set -Djava.io.tmpdir to another directory",
                        e);
            } catch (UnsatisfiedLinkError e) {
                throw new LinkageError(
                        "cannot load RocksDB's library (" + e.getMessage() + "); if " + NativeLibraries.directory()
                                + " is mounted with noexec, set CACHE_DIRECTORY to a directory that allows executable files",
                        e);
            }
        }
        RocksDB.loadLibrary();
        loaded = true;
    }
}
