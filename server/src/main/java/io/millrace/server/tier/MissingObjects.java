package io.millrace.server.tier;

import io.millrace.common.file.DurableFiles;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tier.TieredBlocks;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.storage.v1.ObjectRow;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * The objects that a restore did not find. The regular check may take days to reach them, so the restore leaves their rows in the data
 * directory, and the node reports them until they are back, wholly skipped or expired. Thread-safe, but checks run one at a time.
 */
public final class MissingObjects {
    private static final String FILE = "tier-missing";

    private final Path file;
    private final Queue<ObjectRow> rows = new ConcurrentLinkedQueue<>();

    /** Reads what a restore has left in a data directory, if anything. */
    public MissingObjects(Path dataDirectory) {
        file = dataDirectory.resolve(FILE);
        try (InputStream in = new ByteArrayInputStream(Files.exists(file) ? Files.readAllBytes(file) : new byte[0])) {
            for (ObjectRow row = ObjectRow.parseDelimitedFrom(in);
                    row != null;
                    row = ObjectRow.parseDelimitedFrom(in)) {
                rows.add(row);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }

    /** Notes missing objects durably. */
    public static void write(Path dataDirectory, List<ObjectRow> missing) throws IOException {
        if (missing.isEmpty()) {
            Files.deleteIfExists(dataDirectory.resolve(FILE));
        } else {
            DurableFiles.replace(dataDirectory.resolve(FILE), out -> {
                for (ObjectRow row : missing) {
                    row.writeDelimitedTo(out);
                }
            });
        }
    }

    /** Forgets objects up to the first that readers still miss. Blocks. */
    public void check(ClusterView view, ObjectStore store) {
        for (ObjectRow row = rows.peek(); row != null; row = rows.peek()) {
            if (isNeeded(view, row) && !store.exists(ObjectNames.key(row))) {
                return;
            }
            rows.remove();
        }
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete " + file, e);
        }
    }

    /** A replica that has yet to start is taken to need its objects. */
    private static boolean isNeeded(ClusterView view, ObjectRow row) {
        MetadataImage image = view.image();
        return image.stream(row.getStreamUid()).stream()
                .flatMap(stream -> stream.allShards().stream())
                .filter(shard -> shard.uid() == row.getShardUid())
                .flatMap(shard -> image.group(shard.group()).stream())
                .filter(group -> group.replicas().contains(view.self()))
                .anyMatch(group -> view.replica(group.id())
                        .map(replica -> replica.tier()
                                .current(row)
                                .filter(now -> !TieredBlocks.isWhollySkipped(now))
                                .isPresent())
                        .orElse(true));
    }

    /** Returns sentences for the cluster's status. */
    public Optional<String> problem(MetadataImage image) {
        return Optional.ofNullable(rows.peek())
                .map(
                        row -> "The object " + ObjectNames.key(row)
                                + " has been missing since the restore, so readers of stream "
                                + image.streamNames().get(row.getStreamUid())
                                + " stop there. `millrace tier check` lists all such objects. Put them back to keep their records, which `millrace cluster skip-lost-records` gives up for good.");
    }
}
