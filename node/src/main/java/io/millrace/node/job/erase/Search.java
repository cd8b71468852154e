package io.millrace.node.job.erase;

import com.google.protobuf.ByteString;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.erasure.ErasedRecords;
import io.millrace.common.erasure.ErasureBounds;
import io.millrace.common.erasure.KeyHashes;
import io.millrace.common.metadata.ErasureLedger.Row;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.internal.v1.ErasureState;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * What an erasure looks for in one of its streams. Pure.
 *
 * @param keys empty if the erasure applies entries of the ledger
 * @param erasures without hashes if there are keys
 */
record Search(Target target, List<ByteString> keys, List<Erasure> erasures) {
    static Search of(MetadataImage image, Target target, EraseKeysRequest request, ErasureState state) {
        if (state.getLedgerStreamUid() == 0) {
            return new Search(
                    target,
                    request.getKeysList(),
                    target.erasures(ErasureBounds.ALL.toBuilder()
                            .setId(state.getId())
                            .setWithAggregates(request.getWithAggregates())
                            .build()));
        }
        // A copy that has been searched before keeps its bounds, so that a repetition spares its later records.
        Map<Long, Row> stored = image.erasures().of(target.stream().uid()).stream()
                .collect(Collectors.toMap(Row::id, row -> row, (first, second) -> first));
        return new Search(
                target,
                List.of(),
                image.erasures().unappliedOf(state.getLedgerStreamUid()).stream()
                        .filter(row -> row.number() <= state.getLedgerThrough())
                        .flatMap(row -> target.erasures(row.erasure()).stream())
                        .map(erasure -> {
                            Row row = stored.get(erasure.getId());
                            return row == null ? erasure : row.erasure();
                        })
                        .toList());
    }

    ErasedRecords records(Envelopes envelopes) {
        return keys.isEmpty() ? ErasedRecords.of(erasures, envelopes) : ErasedRecords.of(erasures, keys, envelopes);
    }

    /** Returns the first offset of a shard that no erasure covers. */
    long end(int shardNumber) {
        return erasures.stream()
                .mapToLong(erasure -> ErasureBounds.end(erasure, shardNumber))
                .max()
                .orElse(0);
    }

    /**
     * Returns whether a shard has lost records unsearched that are later than an erasure of the same keys. Mirrors and backups may
     * still have those.
     *
     * @param first the shard's oldest offset
     */
    boolean hasMissed(MetadataImage image, int shardNumber, long first) {
        Collection<Row> earlier = image.erasures().of(target.stream().uid());
        if (first == 0 || keys.isEmpty() || earlier.isEmpty()) {
            return false;
        }
        int keysHash = hashes(image).getKeyHashes().hashCode();
        return earlier.stream()
                .anyMatch(row -> row.keysHash() == keysHash && ErasureBounds.end(row.erasure(), shardNumber) < first);
    }

    /** Returns the erasures with their hashes if the ledger has an earlier one of the same keys, and otherwise none. */
    List<Erasure> repetitions(MetadataImage image) {
        Collection<Row> earlier = image.erasures().of(target.stream().uid());
        if (keys.isEmpty() || earlier.isEmpty()) {
            return List.of();
        }
        Erasure hashes = hashes(image);
        return earlier.stream()
                        .anyMatch(row -> row.keysHash() == hashes.getKeyHashes().hashCode())
                ? erasures.stream()
                        .map(erasure -> erasure.toBuilder().mergeFrom(hashes).build())
                        .toList()
                : List.of();
    }

    /** Returns the entries for the ledger, once the search of all shards has ended with a state. */
    List<Erasure> entries(MetadataImage image, ErasureState state) {
        Erasure hashes = hashes(image);
        return erasures.stream()
                .map(erasure ->
                        ErasureBounds.within(erasure, state.getShardNumber() + 1, state.getEndsMap()).toBuilder()
                                .mergeFrom(hashes)
                                .build())
                .toList();
    }

    private Erasure hashes(MetadataImage image) {
        Erasure.Builder hashes = Erasure.newBuilder();
        if (!keys.isEmpty()) {
            // One salt for each stream makes a repeated erasure recognizable, and lets one hash of a key serve all
            // entries.
            ByteString salt = new KeyHashes(
                            ByteString.copyFrom(image.cluster().tokenKey()).concat(ByteString.copyFromUtf8("erasures")))
                    .of(ByteBuffer.allocate(Long.BYTES)
                            .putLong(0, target.stream().uid()));
            hashes.setSalt(salt).setKeyHashes(new KeyHashes(salt).ofAll(keys));
        }
        return hashes.build();
    }
}
