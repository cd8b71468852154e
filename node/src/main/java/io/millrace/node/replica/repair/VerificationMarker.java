package io.millrace.node.replica.repair;

import com.google.common.hash.Hashing;
import io.millrace.node.store.files.StoreDisk;
import io.millrace.node.store.pack.Run;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * The file that keeps a request for a verification across restarts. It lists the packs that must be read besides all loose blocks, followed
 * by a CRC32C. If it is empty or unreadable, all packs must be read.
 */
final class VerificationMarker {

    private VerificationMarker() {}

    static void write(StoreDisk disk, Path file, Optional<List<Long>> packIds) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(
                packIds.map(ids -> ids.size() * Long.BYTES + Integer.BYTES).orElse(0));
        if (packIds.isPresent()) {
            packIds.get().forEach(bytes::putLong);
            bytes.putInt(checksum(bytes));
        }
        disk.replace(file, out -> out.write(bytes.array()));
    }

    /** Selects the packs that need not be read. */
    static LongPredicate read(Path file) {
        ByteBuffer bytes;
        try {
            bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        } catch (IOException unreadable) {
            return id -> false;
        }
        Set<Long> listed = new HashSet<>();
        while (bytes.remaining() >= Long.BYTES) {
            listed.add(bytes.getLong());
        }
        boolean intact = bytes.remaining() == Integer.BYTES && checksum(bytes) == bytes.getInt();
        return id -> intact && Run.isPackId(id) && !listed.contains(id);
    }

    private static int checksum(ByteBuffer upToPosition) {
        return Hashing.crc32c().hashBytes(upToPosition.duplicate().flip()).asInt();
    }
}
