package io.millrace.node.store.index;

import io.millrace.node.queuestate.Rows;
import io.millrace.proto.internal.v1.ListShareRowsResponse.Row;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/** Reads the rows of queues and producers from the state column family. A failure is a {@code StorageFailedException}. */
public final class QueueRows implements Rows {

    private final DatabaseGuard database;

    public QueueRows(DatabaseGuard database) {
        this.database = database;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        return database.call(
                        "reading its state",
                        db -> Optional.ofNullable(db.rocks().get(db.state(), db.verified(), key)))
                .orElse(null);
    }

    @Override
    public List<Row> scan(byte[] from, byte[] to, int limit) {
        return database.call("reading its state", db -> {
            // Without the bound, RocksDB would skip the deleted keys behind the range too.
            try (Slice bound = new Slice(to);
                    ReadOptions options = new ReadOptions().setIterateUpperBound(bound);
                    RocksIterator rows = db.rocks().newIterator(db.state(), options)) {
                List<Row> found = new ArrayList<>();
                for (rows.seek(from); rows.isValid(); rows.next()) {
                    found.add(new Row(rows.key(), rows.value()));
                    if (found.size() == limit) {
                        break;
                    }
                }
                rows.status();
                return found;
            }
        });
    }
}
