package io.millrace.testcontainers;

import java.io.IOException;
import java.io.InputStream;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;

/** Reads the objects of a bucket from Docker's archive of the container's directory of buckets. */
final class DeliveredObjects {
    private DeliveredObjects() {}

    /** @param folder of the bucket in the archive, with its last slash */
    static SortedMap<String, byte[]> in(InputStream archive, String folder) throws IOException {
        SortedMap<String, byte[]> objects = new TreeMap<>();
        TarArchiveInputStream tar = new TarArchiveInputStream(archive, "UTF-8");
        for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
            if (entry.isFile() && entry.getName().startsWith(folder) && isObject(entry)) {
                objects.put(entry.getName().substring(folder.length()), tar.readAllBytes());
            }
        }
        return objects;
    }

    /** A server checks a bucket with an empty file, and hides a file until it is complete. */
    private static boolean isObject(TarArchiveEntry entry) {
        return entry.getSize() > 0 && !entry.getName().matches(".*/\\.[^/]*\\.part");
    }
}
