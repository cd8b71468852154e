package io.millrace.node.shard;

import io.millrace.common.id.ProducerId;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The stored producers of one shard. The shard makes one call at a time, except for {@link #cached}. */
public interface ProducerRows {

    @Nullable ProducerMemory get(ProducerId producer);

    /** Returns a producer if that takes no read. Any thread may call this at any time. */
    default Optional<ProducerMemory> cached(ProducerId producer) {
        return Optional.empty();
    }

    /** Visits all producers in the order of their IDs, without having them all on the heap. */
    void forEach(BiConsumer<ProducerId, ProducerMemory> visitor);

    /** Is told that the row of a producer has been written, or deleted if the memory is null. */
    default void changed(ProducerId producer, @Nullable ProducerMemory memory) {}
}
