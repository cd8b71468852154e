package io.millrace.node.replica.state;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.ProducerId;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.shard.KafkaSequences;
import io.millrace.node.shard.ProducerMemory.ProducerBlock;
import io.millrace.node.shard.ProducerRetention;
import io.millrace.node.shard.Shard;
import io.millrace.proto.storage.v1.Append;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.Import;
import io.millrace.proto.storage.v1.ImportedPlace;
import java.util.List;

/** Applies the log entry of an import, as a whole or not at all. Apply thread. */
final class ImportEntry {
    private static final int MAX_PRODUCERS = ProducerRetention.maxPerShard(FeatureLevels.MIRRORED_PRODUCERS);

    private ImportEntry() {}

    /** The result is OUT_OF_ORDER_SEQUENCE if the shard does not end where the import begins. */
    static GroupResult apply(Append entry, long logIndex, Shard shard, GroupRemovals removals, Changes changes) {
        Import imported = entry.getImported();
        String name = "Shard " + shard.spec().number();
        if (!shard.mirror().importsOnly()) {
            return new GroupResult.Refused(ErrorCode.RESOURCE_IN_USE, name + " is writable, so it accepts no imports.");
        }
        if (end(shard) != imported.getFromOffset()) {
            return new GroupResult.Refused(
                    ErrorCode.OUT_OF_ORDER_SEQUENCE, name + " ends at offset " + end(shard) + ".");
        }
        if (shard.progress().sealed()) {
            return new GroupResult.Refused(ErrorCode.SHARD_CLOSED, name + " is closed.");
        }
        List<BlockHeader> headers;
        try {
            headers = entry.getBlocksList().stream()
                    .map(block -> BlockHeader.read(block.getBlock().asReadOnlyByteBuffer()))
                    .toList();
        } catch (MillraceException corrupt) {
            return new GroupResult.Refused(corrupt.code(), String.valueOf(corrupt.getMessage()));
        }
        if (!isInOrder(imported, headers)) {
            return new GroupResult.Refused(
                    ErrorCode.VALIDATION, "The blocks of the import overlap, or lie outside its offsets.");
        }
        if (imported.getFirstOffset() > shard.offsets().first()
                && !removals.trim(shard, imported.getFirstOffset(), changes)) {
            return new GroupResult.Refused(
                    ErrorCode.UNAVAILABLE,
                    name + " can skip to offset " + imported.getFirstOffset()
                            + " only after the running backup or move; try again.");
        }
        store(entry, logIndex, headers, shard, changes);
        return new GroupResult.Done();
    }

    private static boolean isInOrder(Import imported, List<BlockHeader> headers) {
        if (imported.getPlacesCount() != headers.size()) {
            return false;
        }
        long at = Math.max(imported.getFromOffset(), imported.getFirstOffset());
        for (int i = 0; i < headers.size(); i++) {
            if (imported.getPlaces(i).getBaseOffset() < at) {
                return false;
            }
            at = imported.getPlaces(i).getBaseOffset() + headers.get(i).span();
        }
        return at <= imported.getToOffset();
    }

    private static void store(Append entry, long logIndex, List<BlockHeader> headers, Shard shard, Changes changes) {
        Import imported = entry.getImported();

        for (int i = 0; i < headers.size(); i++) {
            ImportedPlace place = imported.getPlaces(i);
            BlockAppend block = entry.getBlocks(i);
            long wanted = Math.min(place.getArrivalMillis(), entry.getArrivalMillis());
            skipTo(place.getBaseOffset(), wanted, shard, changes);
            long arrival = shard.appendImported(headers.get(i).span(), wanted);
            ProducerId producer = new ProducerId(block.getProducerHigh(), block.getProducerLow());
            if (KafkaSequences.isKafka(producer)) {
                ProducerBlock stored = new ProducerBlock(
                        block.getProducerSequence(),
                        place.getBaseOffset(),
                        arrival,
                        headers.get(i).span());
                shard.remember(producer, stored, logIndex, MAX_PRODUCERS, id -> changes.producer(shard, id));
            }
            changes.block(shard, place.getBaseOffset(), new NewBlock.Source(block.getBlock(), i, arrival));
            long timestamp = block.hasMaxTimestampMillis() ? block.getMaxTimestampMillis() : arrival;
            shard.indexTime(headers.get(i), timestamp, span -> changes.timeSpan(shard, span));
        }
        // By default, the gap keeps the last arrival time, so that later blocks can keep theirs.
        skipTo(
                imported.getToOffset(),
                Math.min(imported.getGapArrivalMillis(), entry.getArrivalMillis()),
                shard,
                changes);
        if (!imported.getSourcePosition().isEmpty()) {
            shard.markImported(imported.getSourcePosition());
        }
        changes.shard(shard);
    }

    private static void skipTo(long offset, long arrivalMillis, Shard shard, Changes changes) {
        if (offset > end(shard)) {
            changes.gap(shard, shard.appendGap(offset - end(shard), arrivalMillis));
        }
    }

    private static long end(Shard shard) {
        return shard.progress().nextOffset();
    }
}
