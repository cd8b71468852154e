package io.millrace.node.replica.offline;

import io.millrace.common.file.DurableFiles;
import io.millrace.common.metadata.RestoreInfo;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The gaps that a restored replica needs before it first runs (ADR 0077). Their size is known only when the cluster has
 * started, so the restore leaves this list in the replica's directory.
 *
 * @param shardEnds the offset at which the gap begins, by the UID of the shard
 * @param queues the UIDs of the queues whose sequence numbers skip
 */
public record PendingGaps(Map<Long, Long> shardEnds, List<Long> queues) {

    private static final String FILE = "pending-gaps";
    private static final String SHARD = "shard";
    private static final String QUEUE = "queue";

    /** Writes the list durably. */
    public void writeTo(Path directory) throws IOException {
        StringBuilder text = new StringBuilder();
        shardEnds.forEach((uid, end) -> text.append(SHARD + " " + uid + " " + end + "\n"));
        queues.forEach(uid -> text.append(QUEUE + " " + uid + "\n"));
        DurableFiles.replace(directory.resolve(FILE), text.toString().getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Adds the gaps to a replica that is not running, if any are pending. It may be repeated after a crash, and gives the same
     * state on every replica.
     */
    public static void apply(Path directory, OfflineReplica replica, RestoreInfo restore) throws IOException {
        Path file = directory.resolve(FILE);
        if (!Files.exists(file)) {
            return;
        }
        if (restore.startedMillis() == 0) {
            throw new IllegalStateException("The replica in " + directory
                    + " was restored from a backup, but the cluster was not. Its records would be lost"
                    + " here, so keep the directory, and restore the same backup on the controllers too.");
        }
        Map<Long, Long> nextOffsets = new TreeMap<>();
        List<Long> queues = new ArrayList<>();
        for (String line : Files.readAllLines(file)) {
            String[] words = line.split(" ", -1);
            if (words[0].equals(SHARD)) {
                nextOffsets.put(Long.parseLong(words[1]), Long.parseLong(words[2]) + restore.skippedOffsets());
            } else {
                queues.add(Long.parseLong(words[1]));
            }
        }
        replica.skipOffsets(nextOffsets, restore.startedMillis());
        replica.skipSequences(queues, restore.firstSequence());
        replica.disk().discard(file);
        replica.disk().sync(directory);
    }
}
