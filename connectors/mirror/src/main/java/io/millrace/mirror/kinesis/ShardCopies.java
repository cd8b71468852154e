package io.millrace.mirror.kinesis;

import com.google.protobuf.ByteString;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.record.AggregateBlocks;
import io.millrace.common.record.BlockEncoder;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.Imports;
import io.millrace.mirror.ShardRecords;
import io.millrace.mirror.kinesis.SourceCursor.Source;
import io.millrace.mirror.kinesis.SourceCursor.SourceRecord;
import io.millrace.mirror.migration.MigrationException;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.ImportedBlock;
import io.millrace.proto.api.v1.LayoutShard;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Copies the records of a stream's shards, and compares them with the source. Each record, or inner record of an aggregate, takes one offset, and each import stores the
 * source's sequence number of its last record, from which a later run continues and checkpoints are counted back. One thread; calls block.
 */
final class ShardCopies {

    private static final Duration EXPIRY_MARGIN = Duration.ofHours(1);
    private static final int MAX_BLOCK_RECORDS = 500;
    private static final int MAX_BLOCK_BYTES = 512 * 1024;

    private final Source source;
    private final MirrorStream stream;
    private final ClusterCalls calls;
    private final Imports imports;
    private final GlueSchemas schemas;
    private final Consumer<String> notices;
    private final Map<Integer, SourceCursor> cursors = new HashMap<>();
    private final Map<Integer, ShardComparison> comparisons = new HashMap<>();
    private final Map<Integer, SchemaAudit> audits = new HashMap<>();

    /** The shards that were polled since their last comparison. The two take turns, because they share the read rate. */
    private final Set<Integer> polled = new HashSet<>();

    /** By shard ID, the last record that this run has found expired before it had copied the next one. */
    private final Map<String, String> expired = new TreeMap<>();

    private Map<Integer, ImportState> states = new TreeMap<>();
    private Duration retention = Duration.ZERO;
    private boolean verifies;
    private long records;
    private long bytes;

    /**
     * The result of a step of the comparison.
     *
     * @param remaining how many records are not compared, or not searched for schemas, yet
     * @param hasEndedAShard whether a closed shard is now verified to its end
     */
    record Verification(long remaining, boolean hasEndedAShard) {}

    ShardCopies(Source source, MirrorStream stream, ClusterCalls calls, GlueSchemas schemas, Consumer<String> notices) {
        this.schemas = schemas;
        this.source = source;
        this.stream = stream;
        this.calls = calls;
        this.notices = notices;
        imports = new Imports(calls);
    }

    boolean verifies() {
        return verifies;
    }

    void enableVerification(boolean enabled) {
        verifies = enabled;
    }

    /** Notes how long the source now keeps its records. */
    void sourceKeeps(Duration time) {
        retention = time;
    }

    /** Returns how many records this run has copied. */
    long records() {
        return records;
    }

    long bytes() {
        return bytes;
    }

    /** Reads what the copy has stored, and fails if the source's shards no longer include one that is unfinished. */
    void refresh(List<LayoutShard> shards) {
        Map<Integer, ImportState> stored = imports.describe(stream.name(), stream.uid());
        // Another run may have opened shards since this one has described the source and the copy.
        int last = shards.stream().mapToInt(LayoutShard::getNumber).max().orElse(Integer.MAX_VALUE);
        stored.keySet().removeIf(number -> number > last || !stream.has(number));
        // Another run, or an import whose outcome was unknown, may have stored the records that a cursor reads next.
        stored.forEach((number, state) -> {
            if (state.getEndOffset() != state(number).getEndOffset()) {
                cursors.remove(number);
            }
        });
        states = stored;
        states.forEach((number, state) -> {
            if (!state.getClosed() && shards.stream().noneMatch(shard -> shard.getNumber() == number)) {
                throw new MigrationException("The shard " + SourceStream.id(number)
                        + " expired at the source before it was copied to its end. " + MirrorStreams.KEEP_THE_COPY);
            }
        });
    }

    /** Returns whether the copy of a closed shard may be closed. It could not store how far it is verified then, so it must be verified. */
    boolean isComplete(int number) {
        SourceCursor cursor = cursors.get(number);
        return state(number).getClosed() || (cursor != null && cursor.hasEnded() && unverified(number) == 0);
    }

    /** Fails if the copy of one of the source's shards lacks its first records. */
    void requireBeginnings(List<LayoutShard> shards) {
        shards.stream()
                .map(LayoutShard::getNumber)
                .filter(states::containsKey)
                .forEach(number -> comparison(number).requireBeginning(state(number)));
    }

    /** Returns the IDs of the shards whose records may have expired before they were copied. */
    List<String> incomplete() {
        return states.keySet().stream()
                .filter(this::isIncomplete)
                .map(SourceStream::id)
                .toList();
    }

    /** Compares the next records of each of the source's shards whose turn it is. */
    Verification verify(List<LayoutShard> shards) {
        long expiring = expiringMillis();
        long remaining = 0;
        boolean ended = false;
        for (LayoutShard shard : shards) {
            int number = shard.getNumber();
            if (unverified(number) > 0
                    && comparison(number).isDue()
                    && (state(number).getClosed()
                            || cursor(number).hasEnded()
                            || (cursor(number).isCaughtUp() && polled.remove(number)))) {
                comparison(number).step(state(number), expiring);
                ended |= shard.getClosed() && unverified(number) == 0;
            }
            remaining += unverified(number);
        }
        for (ImportState state : states.values()) {
            int number = state.getShardNumber();
            remaining += audit(number).step(state, from -> records(number, from, state.getEndOffset()));
        }
        return new Verification(remaining, ended);
    }

    ImportState state(int number) {
        return states.getOrDefault(number, ImportState.getDefaultInstance());
    }

    List<Integer> openShards() {
        return states.values().stream()
                .filter(state -> !state.getClosed())
                .map(ImportState::getShardNumber)
                .toList();
    }

    SourceCursor cursor(int number) {
        return cursors.computeIfAbsent(
                number, key -> new SourceCursor(source, SourceStream.id(number), copied(number)));
    }

    String copied(int number) {
        return ShardMark.parse(state(number).getSourcePosition()).copied();
    }

    /**
     * Returns the offset of the record that a number of others follow in the copy, or an offset before its first record. The copy is
     * read, because those of its aggregates that were copied before an upgrade have only one offset.
     *
     * @param maxOffsets the number of offsets that the later records take if each inner record has one
     */
    long offsetBefore(int number, long later, long maxOffsets) {
        long end = state(number).getEndOffset();
        long lowest = end - 1 - maxOffsets;
        if (maxOffsets == later) {
            return lowest;
        }
        long from = Math.max(lowest, state(number).getFirstOffset());
        long found = 0;
        for (ShardRecords all = records(number, from, end); all.next() != null; ) {
            found++;
        }
        ShardRecords again = records(number, from, end);
        long offset = from - 1;
        for (long i = later; i < found; i++) {
            offset = Objects.requireNonNull(again.next()).offset();
        }
        return offset;
    }

    private ShardRecords records(int number, long from, long to) {
        return new ShardRecords(calls, stream.name(), stream.shard(number), from, to);
    }

    private ShardComparison comparison(int number) {
        return comparisons.computeIfAbsent(
                number,
                key -> new ShardComparison(
                        source,
                        calls,
                        stream.shard(number),
                        ShardMark.parse(state(number).getSourcePosition())));
    }

    private SchemaAudit audit(int number) {
        return audits.computeIfAbsent(number, key -> new SchemaAudit(schemas));
    }

    private long unverified(int number) {
        return verifies && state(number).getEndOffset() > 0
                ? state(number).getEndOffset() - comparison(number).offset()
                : 0;
    }

    private String position(int number, String copied) {
        return comparison(number)
                .mark(copied, isIncomplete(number), audit(number).result(state(number)))
                .format();
    }

    private boolean isIncomplete(int number) {
        return expired.containsKey(SourceStream.id(number))
                || ShardMark.parse(state(number).getSourcePosition()).incomplete();
    }

    /** Stores how far an open shard is verified, unless an import has done so. */
    void save(int number) {
        ImportState state = state(number);
        if (!state.getClosed() && !position(number, copied(number)).equals(state.getSourcePosition())) {
            ImportBlocksRequest request = request(number, copied(number)).build();
            if (imports.append(request) == state.getEndOffset()) {
                states.put(
                        number,
                        state.toBuilder()
                                .setSourcePosition(request.getSourcePosition())
                                .build());
            }
        }
    }

    private ImportBlocksRequest.Builder request(int number, String copied) {
        return ImportBlocksRequest.newBuilder()
                .setStreamName(stream.name())
                .setStreamUid(stream.uid())
                .setShardNumber(number)
                .setFromOffset(state(number).getEndOffset())
                .setSourcePosition(position(number, copied));
    }

    long shardsBehind(List<LayoutShard> shards) {
        return shards.stream()
                .filter(shard -> shard.getClosed()
                        ? !state(shard.getNumber()).getClosed()
                        : !states.containsKey(shard.getNumber())
                                || !cursor(shard.getNumber()).isCaughtUp()
                                || cursor(shard.getNumber()).hasEnded())
                .count();
    }

    void copyPage(int number) {
        SourceCursor cursor = cursor(number);
        List<SourceRecord> page = cursor.next();
        polled.add(number);
        if (cursor.takeJump() && !copied(number).equals(expired.put(SourceStream.id(number), copied(number)))) {
            notices.accept("The last copied record of " + SourceStream.id(number)
                    + " has expired at the source, and later ones may have too. The copy continues with the oldest record that the source has,"
                    + " and its promotion needs --accept-missing-records.");
        }
        if (page.isEmpty()) {
            return;
        }
        if (!cursor.isCaughtUp() && page.get(page.size() - 1).arrivalMillis() < expiringMillis()) {
            cursor.recheck();
        }
        // Unless the import is confirmed, the next cursor starts from what the copy is known to have.
        cursors.remove(number);
        audit(number).examine(page);
        ImportBlocksRequest request = request(number, page);
        long end = imports.append(request);
        ImportState stored = imports.describe(stream.name(), stream.uid()).getOrDefault(number, state(number));
        states.put(number, stored);
        if (end == stored.getEndOffset() && stored.getSourcePosition().equals(request.getSourcePosition())) {
            cursors.put(number, cursor);
            audit(number).stored(request.getFromOffset(), end);
            records += page.size();
            bytes += request.getSerializedSize();
        }
    }

    /** A block has one arrival time, so each new time begins a block. An aggregate has a block of its own. */
    private ImportBlocksRequest request(int number, List<SourceRecord> page) {
        long offset = state(number).getEndOffset();
        ImportBlocksRequest.Builder request =
                request(number, page.get(page.size() - 1).sequenceNumber());
        boolean spreads = state(number).getAggregateOffsets();
        int[] inner =
                page.stream().mapToInt(it -> spreads ? it.innerRecords() : 0).toArray();
        int next = 0;
        while (next < page.size()) {
            long arrival = page.get(next).arrivalMillis();
            ImportedBlock.Builder imported =
                    ImportedBlock.newBuilder().setBaseOffset(offset).setArrivalMillis(arrival);
            if (inner[next] > 0) {
                byte[] key = page.get(next).partitionKey().getBytes(StandardCharsets.UTF_8);
                byte[] block =
                        AggregateBlocks.of(key, ByteBuffer.wrap(page.get(next).data()), inner[next], arrival);
                request.addBlocks(imported.setBlock(ByteString.copyFrom(block)));
                offset += inner[next++];
                continue;
            }
            BlockEncoder block = new BlockEncoder(1024);
            do {
                SourceRecord added = page.get(next++);
                block.add(added.partitionKey().getBytes(StandardCharsets.UTF_8), null, added.data());
            } while (next < page.size()
                    && inner[next] == 0
                    && page.get(next).arrivalMillis() == arrival
                    && block.count() < MAX_BLOCK_RECORDS
                    && block.size() + page.get(next).base64().length() < MAX_BLOCK_BYTES);
            offset += block.count();
            request.addBlocks(imported.setBlock(ByteString.copyFrom(block.encode(arrival))));
        }
        return request.build();
    }

    /** Returns the arrival time before which records may expire while they are read. */
    private long expiringMillis() {
        return source.time().wallMillis() - retention.toMillis() + EXPIRY_MARGIN.toMillis();
    }

    /** Returns the source's shards that have records after those of a promoted copy, whose own shards may have changed since. */
    List<Integer> withLaterRecords(List<LayoutShard> shards) {
        states = imports.describe(stream.name(), stream.uid());
        int last = Collections.max(states.keySet());
        return shards.stream()
                .map(LayoutShard::getNumber)
                // The copy forgets a closed shard when its records have expired.
                .filter(number -> states.containsKey(number) || number > last)
                .filter(number -> SourceCursor.firstAfter(source, SourceStream.id(number), copied(number))
                        .isPresent())
                .toList();
    }

    boolean hasChanged(int number) {
        SourceCursor cursor = cursor(number);
        while (!cursor.hasEnded() && cursor.next().isEmpty()) {
            if (cursor.isCaughtUp()) {
                return cursor.hasEnded();
            }
        }
        return true;
    }
}
