package io.millrace.delivery;

import io.millrace.client.MillraceClient;
import io.millrace.client.ShardEvent;
import io.millrace.client.ShardSetReader;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.SequenceNumber;
import io.millrace.delivery.format.ErasedLines.Fate;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Asks a stream which offsets have records. It remembers the last response, because error lines are in order. One thread; calls block. */
final class StoredOffsets {

    private static final long BUFFER_BYTES = 1 << 20;
    private static final long TIMEOUT_SECONDS = 20;

    /** The offsets with records, from one offset up to another, which is excluded. */
    private record Page(int shard, long from, long to, NavigableSet<Long> offsets, boolean hasExpired) {}

    private final Supplier<MillraceClient> client;
    private final StreamInfo stream;
    private final boolean hasOtherGaps;
    private @Nullable Page last;

    /** @param hasOtherGaps whether records can be missing that were neither erased nor expired */
    StoredOffsets(Supplier<MillraceClient> client, StreamInfo stream, boolean hasOtherGaps) {
        this.client = client;
        this.stream = stream;
        this.hasOtherGaps = hasOtherGaps;
    }

    Fate fate(SequenceNumber position) {
        Page page = page(position.shardNumber(), position.offset());
        if (page.offsets().contains(position.offset())) {
            return Fate.STORED;
        }
        return hasOtherGaps || page.hasExpired() || position.offset() >= page.to() ? Fate.UNKNOWN : Fate.ERASED;
    }

    /** Returns whether a shard has a record from one offset through another. */
    boolean hasAny(int shard, long from, long through) {
        Long next = page(shard, from).offsets().ceiling(from);
        return next != null && next <= through;
    }

    private Page page(int shard, long offset) {
        Page page = last;
        if (page == null
                || page.shard() != shard
                || offset < page.from()
                || page.offsets().ceiling(offset) == null
                || (page.hasExpired() && offset > page.offsets().first())) {
            page = read(shard, offset);
            last = page;
        }
        return page;
    }

    /** Reads until there is a record, or the shard has no more. */
    private Page read(int shard, long from) {
        NavigableSet<Long> offsets = new TreeSet<>();
        if (stream.shard(new ShardId(shard)).isEmpty()) {
            return new Page(shard, from, from, offsets, true);
        }
        try (ShardSetReader reader = client.get().shardSetReader(stream.name(), BUFFER_BYTES)) {
            reader.add(new ShardId(shard).toString(), from);
            boolean hasExpired = false;
            while (true) {
                ShardEvent event = next(reader);
                hasExpired |= event.missedRecords() > 0 || event.status() == ShardEvent.Status.EXPIRED;
                event.records()
                        .forEach(record -> offsets.add(record.sequenceNumber().offset()));
                if (!offsets.isEmpty() || event.status() != ShardEvent.Status.BEHIND) {
                    return new Page(shard, from, event.nextOffset(), offsets, hasExpired);
                }
            }
        }
    }

    private ShardEvent next(ShardSetReader reader) {
        Optional<ShardEvent> event = reader.poll();
        while (event.isEmpty()) {
            try {
                reader.available().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new MillraceException(ErrorCode.UNAVAILABLE, "the server is stopping", e);
            } catch (ExecutionException | TimeoutException e) {
                throw new MillraceException(ErrorCode.UNAVAILABLE, "stream " + stream.name() + " cannot be read", e);
            }
            event = reader.poll();
        }
        return event.get();
    }
}
