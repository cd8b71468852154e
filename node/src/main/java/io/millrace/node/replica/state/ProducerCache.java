package io.millrace.node.replica.state;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.millrace.common.id.ProducerId;
import io.millrace.node.queuestate.Rows;
import io.millrace.node.shard.ProducerMemory;
import io.millrace.node.shard.ProducerRows;
import io.millrace.node.store.index.Keys;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of producers for all replicas of a server, and keeps those that were used last on the heap. It only saves reads, so its
 * size changes no decision and may differ between replicas. Thread-safe.
 */
public final class ProducerCache {

    /** The heap that a producer with five remembered blocks takes here. */
    private static final int BYTES_PER_PRODUCER = 450;

    private static final int ROWS_PER_READ = 1_000;

    /** An empty value says that there is no row, which each first block of a producer asks several times. */
    private final Cache<Key, Optional<ProducerMemory>> recent;

    /** Each loaded shard has its own instance of the rows, so nothing is found that was cached before a drop or an install. */
    private record Key(ProducerRows shard, ProducerId producer) {}

    public ProducerCache(long maxBytes) {
        recent = CacheBuilder.newBuilder()
                .concurrencyLevel(16)
                .maximumSize(maxBytes / BYTES_PER_PRODUCER)
                .build();
    }

    /** Returns the number of cached producers. */
    public long size() {
        return recent.size();
    }

    ProducerRows rowsOf(Rows rows, long shardUid) {
        return new ProducerRows() {
            @Override
            public @Nullable ProducerMemory get(ProducerId producer) {
                return Optional.ofNullable(recent.getIfPresent(new Key(this, producer)))
                        .orElseGet(() -> read(producer))
                        .orElse(null);
            }

            @Override
            public Optional<ProducerMemory> cached(ProducerId producer) {
                return Objects.requireNonNullElse(recent.getIfPresent(new Key(this, producer)), Optional.empty());
            }

            private Optional<ProducerMemory> read(ProducerId producer) {
                Optional<ProducerMemory> memory = Optional.ofNullable(rows.get(Keys.producer(shardUid, producer)))
                        .map(RowCodec::producer);
                recent.put(new Key(this, producer), memory);
                return memory;
            }

            @Override
            public void forEach(BiConsumer<ProducerId, ProducerMemory> visitor) {
                byte[] from = Keys.producer(shardUid, ProducerId.NONE);
                while (true) {
                    List<Rows.Row> page = rows.scan(from, Keys.producersEnd(shardUid), ROWS_PER_READ);
                    page.forEach(row -> visitor.accept(Keys.producerOf(row.key()), RowCodec.producer(row.value())));
                    if (page.size() < ROWS_PER_READ) {
                        return;
                    }
                    from = Arrays.copyOf(page.getLast().key(), page.getLast().key().length + 1);
                }
            }

            @Override
            public void changed(ProducerId producer, @Nullable ProducerMemory memory) {
                if (memory == null) {
                    recent.invalidate(new Key(this, producer));
                } else {
                    recent.put(new Key(this, producer), Optional.of(memory));
                }
            }
        };
    }
}
