package io.millrace.console.records;

import io.millrace.client.ReadRecord;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.ShardId;
import io.millrace.common.record.SequenceNumber;
import io.millrace.console.records.ShardReader.Part;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Shards in memory that answer as servers do: older records are gone, and an answer holds some bytes only. */
final class FakeShards implements ShardReader {

    static final long EPOCH = 1000;

    private final Map<Integer, List<ReadRecord>> records = new TreeMap<>();
    private final Map<Integer, Integer> trimmed = new TreeMap<>();
    private final Map<Integer, Long> ends = new TreeMap<>();
    private final int mostBytes;
    private int reads;
    private int failingRead = -1;

    FakeShards(int mostBytes) {
        this.mostBytes = mostBytes;
    }

    void shard(int number) {
        records.put(number, new ArrayList<>());
        ends.put(number, 0L);
    }

    void put(int shard, long millis, String key, String data) {
        List<ReadRecord> stored = records.get(shard);
        stored.add(new ReadRecord(
                new ShardId(shard).toString(),
                new SequenceNumber(EPOCH, shard, ends.merge(shard, 1L, Long::sum) - 1),
                0,
                key,
                null,
                data.getBytes(StandardCharsets.UTF_8),
                millis,
                null));
    }

    /** Leaves the next offsets of a shard without records. */
    void gap(int shard, int span) {
        ends.merge(shard, (long) span, Long::sum);
    }

    /** Forgets the first records of a shard. */
    void trim(int shard, int count) {
        trimmed.put(shard, count);
    }

    /** The n-th read from now is refused as too many. */
    void refuse(int read) {
        failingRead = reads + read;
    }

    List<SearchedShard> shards() {
        List<HashKeyRange> ranges = HashKeyRange.even(records.size());
        return records.keySet().stream()
                .map(number -> new SearchedShard(number, EPOCH, ranges.get(number)))
                .toList();
    }

    /** What is kept, the oldest first. */
    List<ReadRecord> kept() {
        return records.entrySet().stream()
                .flatMap(shard -> shard.getValue().stream().skip(trimmed.getOrDefault(shard.getKey(), 0)))
                .sorted((a, b) -> a.arrivalMillis() != b.arrivalMillis()
                        ? Long.compare(a.arrivalMillis(), b.arrivalMillis())
                        : a.sequenceNumber().compareTo(b.sequenceNumber()))
                .toList();
    }

    @Override
    public List<Long> offsets(List<SearchedShard> shards, SearchStart start) {
        return shards.stream()
                .map(shard -> switch (start.kind()) {
                    case OLDEST -> 0L;
                    case END -> (long) ends.get(shard.number());
                    case TIME ->
                        records.get(shard.number()).stream()
                                .filter(record -> record.arrivalMillis() >= start.millis())
                                .mapToLong(FakeShards::offset)
                                .findFirst()
                                .orElse(ends.get(shard.number()));
                })
                .toList();
    }

    @Override
    public List<ShardReader.Page> read(List<Part> parts) {
        return parts.stream().map(this::read).toList();
    }

    private ShardReader.Page read(Part part) {
        if (reads++ == failingRead) {
            throw new MillraceException(ErrorCode.THROUGHPUT_EXCEEDED, "too fast");
        }
        List<ReadRecord> answer = new ArrayList<>();
        int bytes = 0;
        List<ReadRecord> stored = records.get(part.shard().number());
        int kept = Math.min(stored.size(), trimmed.getOrDefault(part.shard().number(), 0));
        int i = kept;
        while (i < stored.size() && offset(stored.get(i)) < part.fromOffset()) {
            i++;
        }
        long from = i == 0 ? 0 : offset(stored.get(i - 1)) + 1;
        for (; i < stored.size() && answer.size() < part.mostRecords(); i++) {
            bytes += stored.get(i).data().length;
            if (!answer.isEmpty() && bytes > mostBytes) {
                break;
            }
            answer.add(stored.get(i));
        }
        return new ShardReader.Page(
                answer,
                from,
                i < stored.size()
                        ? offset(stored.get(i))
                        : ends.get(part.shard().number()));
    }

    private static long offset(ReadRecord record) {
        return record.sequenceNumber().offset();
    }
}
