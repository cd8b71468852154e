package io.millrace.node.shard;

import io.millrace.common.id.ProducerId;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The Kafka producers of a sealed shard, as the shard that continues its partition has them.
 *
 * @param countedFrom the parent's offset below which batches are disregarded
 */
record InheritedProducers(ProducerTable parent, OptionalLong countedFrom, long parentEnd) implements ProducerRows {

    @Override
    public @Nullable ProducerMemory get(ProducerId producer) {
        return Optional.ofNullable(parent.get(producer))
                .flatMap(memory -> inherited(producer, memory))
                .orElse(null);
    }

    @Override
    public void forEach(BiConsumer<ProducerId, ProducerMemory> visitor) {
        parent.forEach(
                (producer, memory) -> inherited(producer, memory).ifPresent(kept -> visitor.accept(producer, kept)));
    }

    private Optional<ProducerMemory> inherited(ProducerId producer, ProducerMemory memory) {
        return KafkaSequences.isKafka(producer)
                ? memory.from(countedFrom.orElse(Long.MIN_VALUE)).map(kept -> KafkaSequences.inherited(kept, parentEnd))
                : Optional.empty();
    }
}
