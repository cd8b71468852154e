package io.millrace.formats.search;

import io.millrace.client.ReadRecord;
import io.millrace.client.internal.read.Slices;
import io.millrace.common.id.ShardId;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.record.SequenceNumber;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetRecordsResponse;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.GetShardIteratorResponse;
import io.millrace.proto.api.v1.OffsetRange;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.LongStream;

/**
 * The gRPC calls that read one stream. The command line makes them with its client, and the console as its viewer. They block, and throw
 * {@link io.millrace.common.error.MillraceException}.
 */
public record ShardCalls(
        String stream,
        Function<GetShardIteratorRequest, GetShardIteratorResponse> iterators,
        Function<GetRecordsRequest, GetRecordsResponse> records) {

    /** Returns the position behind the last record that readers can get. */
    public GetShardIteratorResponse latest(String shardId) {
        return iterators.apply(latestOf(stream, shardId));
    }

    /** Returns the request that {@link #latest} sends. */
    public static GetShardIteratorRequest latestOf(String stream, String shardId) {
        return request(stream, shardId, StartingPosition.newBuilder().setType(StartType.LATEST));
    }

    /** @param known any position in the shard */
    GetShardIteratorResponse at(SequenceNumber known, long offset) {
        return iterators.apply(request(
                stream,
                new ShardId(known.shardNumber()).toString(),
                StartingPosition.newBuilder()
                        .setType(StartType.AT_SEQUENCE_NUMBER)
                        .setSequenceNumber(
                                new SequenceNumber(known.epochSeconds(), known.shardNumber(), offset).toString())));
    }

    private static GetShardIteratorRequest request(String stream, String shardId, StartingPosition.Builder start) {
        return GetShardIteratorRequest.newBuilder()
                .setStreamName(stream)
                .setShardId(shardId)
                .setStart(start)
                .build();
    }

    /** Returns the gap in which an offset of a shard lies, if it does. */
    public Optional<OffsetRange> gapAt(String shardId, long offset) {
        SequenceNumber end = SequenceNumber.parse(latest(shardId).getSequenceNumber());
        return offset >= end.offset()
                ? Optional.empty()
                : page(end, offset, 1, 1).getGapsList().stream()
                        .filter(gap -> gap.getFromOffset() <= offset && offset < gap.getToOffset())
                        .findFirst();
    }

    /** A poll that waits does not count among the few that a shard allows each second. */
    private GetRecordsResponse page(SequenceNumber known, long from, int maxRecords, int maxBytes) {
        return records.apply(GetRecordsRequest.newBuilder()
                .setStreamName(stream)
                .setShardIterator(at(known, from).getShardIterator())
                .setMaxBlockVersion(BlockHeader.SPARSE)
                .setLimit(maxRecords)
                .setMaxBytes(maxBytes)
                .setWaitMillis(1)
                .build());
    }

    /** Returns some of a shard's newest records. If aborted or erased records have left only gaps there, it returns the oldest. */
    public List<ReadRecord> newest(String shardId, int maxRecords, int maxBytes) {
        SequenceNumber end = SequenceNumber.parse(latest(shardId).getSequenceNumber());
        List<ReadRecord> found = new ArrayList<>();
        for (long from : LongStream.of(Math.max(0, end.offset() - maxRecords), 0)
                .distinct()
                .toArray()) {
            if (found.isEmpty() && from < end.offset()) {
                GetRecordsResponse page = page(end, from, maxRecords, maxBytes);
                page.getBlocksList().forEach(slice -> Slices.decode(page.getShard(), slice, found));
            }
        }
        return found;
    }
}
