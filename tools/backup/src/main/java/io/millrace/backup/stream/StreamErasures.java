package io.millrace.backup.stream;

import io.millrace.backup.Backup;
import io.millrace.backup.BackupErasures;
import io.millrace.backup.SavedLedger;
import io.millrace.backup.stream.TargetStream.State;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.erasure.ErasedRecords;
import io.millrace.common.erasure.ErasureBounds;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.restore.RestoredMetadata;
import io.millrace.node.job.erase.ErasureFilter;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.api.v1.ListErasuresResponse;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Keeps erased records out of a restored stream, by the ledgers in the backup's place and that of the cluster which gets the stream. */
final class StreamErasures {

    private final BackedUpStream stream;
    private final Supplier<ListErasuresResponse> targetLedger;
    private final Envelopes envelopes;
    private final MetadataImage cut;
    private final MetadataImage later;
    private final MetadataImage restored;
    private final List<Erasure> erasures;
    private final Map<Thread, ErasedRecords> judges = new ConcurrentHashMap<>();

    /** Reads the ledgers. */
    StreamErasures(BackedUpStream stream, Supplier<ListErasuresResponse> targetLedger, Envelopes envelopes)
            throws IOException {
        this.stream = stream;
        this.targetLedger = targetLedger;
        this.envelopes = envelopes;
        RestoredMetadata metadata = stream.backup().metadata();
        cut = metadata.cut();
        later = metadata.latest().image();
        restored = metadata.as(cut.cluster().clusterId(), Map.of(), 0, Map.of()).image();
        erasures = read();
    }

    private List<Erasure> read() throws IOException {
        Backup backup = stream.backup();
        ListErasuresResponse.Builder ledger = targetLedger.get().toBuilder();
        // An earlier restore of this backup had the very same records, whatever its name and its cluster.
        ledger.getEntriesBuilderList().stream()
                .filter(entry -> RestoreMark.parse(entry.getErasure().getOrigin())
                        .filter(mark -> mark.manifestHash().equals(backup.manifestHash())
                                && mark.streamUid() == stream.info().uid())
                        .isPresent())
                .forEach(entry -> entry.getErasureBuilder()
                        .setOrigin(stream.layout().getLineage().getOrigin()));
        return new BackupErasures(
                        backup.manifest(),
                        cut,
                        later,
                        restored,
                        SavedLedger.of(backup).ledgers(),
                        List.of(ledger.build()))
                .find().stream()
                        .filter(erasure ->
                                erasure.getStreamUid() == stream.info().uid())
                        .toList();
    }

    int count() {
        return erasures.size();
    }

    /** Returns blocks and gaps that cover the offsets of a plain block without its erased records. Thread-safe. */
    List<StoredBlock> without(int shardNumber, StoredBlock block) {
        if (erasures.isEmpty()) {
            return List.of(block);
        }
        ErasedRecords judge =
                judges.computeIfAbsent(Thread.currentThread(), first -> ErasedRecords.of(erasures, envelopes));
        return ShardRewriter.fromPlain(
                block, new ErasureFilter((offset, record) -> judge.judge(shardNumber, offset, record)));
    }

    /**
     * Has the cluster apply the erasures that were made while the stream was filled, and waits for that.
     *
     * @param isContinued whether an earlier run, which knew fewer erasures, has imported records
     */
    void catchUp(TargetStream target, List<SourceShard> shards, RestoreMark mark, boolean isContinued)
            throws IOException {
        Set<Long> done = new HashSet<>();
        erasures.stream()
                .filter(erasure -> !isContinued || !SavedLedger.mayFollow(erasure, mark.startedMillis()))
                .forEach(erasure -> done.add(erasure.getId()));
        Map<Integer, Long> ends = shards.stream()
                .filter(shard -> !shard.layout().getClosed())
                .collect(Collectors.toMap(SourceShard::number, SourceShard::end));
        while (true) {
            List<Erasure> missed =
                    read().stream().filter(erasure -> done.add(erasure.getId())).toList();
            if (missed.isEmpty()) {
                return;
            }
            State state = target.state(mark);
            if (!RestoreMark.isUnfinished(state.layout())) {
                return;
            }
            // The erasure may have given this stream an entry with its ID, for the records that it had then.
            target.erase(
                    state,
                    missed.stream()
                            .map(erasure ->
                                    ErasureBounds.within(
                                                    erasure, stream.layout().getNextShardNumber(), ends)
                                            .toBuilder()
                                            .setId(erasure.getId()
                                                    ^ state.layout().getStreamUid())
                                            .build())
                            .toList());
        }
    }
}
