package io.millrace.flink.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.client.ReadRecord;
import io.millrace.client.ShardEvent;
import io.millrace.client.ShardFilter;
import io.millrace.client.ShardSetReader;
import io.millrace.client.StartPosition;
import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.common.record.SequenceNumber;
import io.millrace.testkit.explore.Call;
import io.millrace.testkit.explore.Run;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** A stream in memory, with one open shard or two. The key {@code a} is in the first, and every other in the last. */
final class ModelStream implements SourceStream {
    private static final class Shard {
        final int number;
        final String id;
        final List<String> parents;
        final List<String> records = new ArrayList<>();
        List<String> children = List.of();
        int oldest;

        Shard(int number, List<String> parents) {
            this.number = number;
            this.id = new ShardId(number).toString();
            this.parents = parents;
        }
    }

    private final Run run;
    private final Environment environment;
    private final Map<String, Shard> shards = new TreeMap<>();
    private long uid;
    private int created;

    ModelStream(Run run, Environment environment) {
        this.run = run;
        this.environment = environment;
        recreate();
    }

    void recreate() {
        uid++;
        created = 0;
        shards.clear();
        add(List.of());
    }

    private String add(List<String> parents) {
        Shard shard = new Shard(created++, parents);
        shards.put(shard.id, shard);
        return shard.id;
    }

    private List<Shard> open() {
        return shards.values().stream().filter(it -> it.children.isEmpty()).toList();
    }

    /** Appends a record, which begins with its key. */
    void write(String record) {
        open().get(record.startsWith("a") ? 0 : open().size() - 1).records.add(record);
    }

    /** Splits the only open shard, or merges the two. */
    void reshard() {
        List<Shard> parents = open();
        List<String> ids = parents.stream().map(it -> it.id).toList();
        List<String> children = parents.size() == 1 ? List.of(add(ids), add(ids)) : List.of(add(ids));
        parents.forEach(it -> it.children = children);
    }

    void expireRecords() {
        shards.values().forEach(it -> it.oldest = it.records.size());
    }

    void expireClosedShards() {
        shards.values().removeIf(it -> !it.children.isEmpty());
    }

    @Override
    public Environment environment() {
        return environment;
    }

    @Override
    public long uid() {
        return uid;
    }

    @Override
    public List<ShardLineage.Listed> shards(ShardFilter filter) {
        return run.call(
                "list",
                Call.READ,
                () -> shards.values().stream()
                        .filter(it -> filter.equals(ShardFilter.all()) || it.id.compareTo(filter.shardId()) > 0)
                        .map(it -> new ShardLineage.Listed(it.id, it.parents, it.children.isEmpty()))
                        .toList(),
                () -> new MillraceException(ErrorCode.UNAVAILABLE, "the listing has failed"));
    }

    @Override
    public ShardSetReader reader(long bufferBytes) {
        return new ModelReader();
    }

    @Override
    public void publish(String group, Map<String, Long> offsets) {}

    @Override
    public void close() {}

    /** Gives one record at a time, and the status of a shard that has no more once per instant. */
    private final class ModelReader implements ShardSetReader {
        /** The end of the shard at its first response. */
        private static final long LATEST = -2;

        private final long streamUid = uid;
        private final Map<String, Long> offsets = new TreeMap<>();
        private final Map<String, Long> reportedAt = new HashMap<>();

        @Override
        public long streamUid() {
            return streamUid;
        }

        @Override
        public void add(String shardId, StartPosition start) {
            add(shardId, start.kind() == StartPosition.Kind.LATEST ? LATEST : ShardEvent.UNKNOWN_OFFSET);
        }

        @Override
        public void add(String shardId, long offset) {
            offsets.put(shardId, offset);
        }

        @Override
        public void remove(String shardId) {
            offsets.remove(shardId);
        }

        @Override
        public Optional<ShardEvent> poll() {
            if (streamUid != uid) {
                throw new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "the stream was deleted");
            }
            long now = environment.time().monotonicNanos();
            for (Map.Entry<String, Long> entry : offsets.entrySet()) {
                ShardEvent event = next(entry.getKey(), entry.getValue());
                if (!event.records().isEmpty() || !Objects.equals(reportedAt.put(entry.getKey(), now), now)) {
                    entry.setValue(event.nextOffset());
                    return Optional.of(event);
                }
            }
            return Optional.empty();
        }

        private ShardEvent next(String id, long offset) {
            Shard shard = shards.get(id);
            if (shard == null) {
                long last = Math.max(offset, ShardEvent.UNKNOWN_OFFSET);
                return new ShardEvent(id, List.of(), last, 0, 0, ShardEvent.Status.EXPIRED, List.of());
            }
            int at = offset == LATEST ? shard.records.size() : (int) Math.max(offset, shard.oldest);
            long missed = offset < 0 ? 0 : at - offset;
            if (at == shard.records.size()) {
                ShardEvent.Status status =
                        shard.children.isEmpty() ? ShardEvent.Status.CAUGHT_UP : ShardEvent.Status.ENDED;
                return new ShardEvent(id, List.of(), at, missed, 0, status, shard.children);
            }
            ReadRecord record = new ReadRecord(
                    id,
                    new SequenceNumber(1, shard.number, at),
                    0,
                    "key",
                    null,
                    shard.records.get(at).getBytes(UTF_8),
                    1,
                    null);
            return new ShardEvent(id, List.of(record), at + 1L, missed, 0, ShardEvent.Status.BEHIND, List.of());
        }

        @Override
        public CompletableFuture<Void> available() {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public void setPaused(String shardId, boolean paused) {}

        @Override
        public long millisBehindLatest() {
            return 0;
        }

        @Override
        public void close() {}
    }
}
