package io.millrace.node.partition;

import io.millrace.common.concurrent.Signals;
import io.millrace.common.env.Timers;
import io.millrace.common.error.MillraceException;
import io.millrace.common.fetch.FetchBuffer;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.node.cluster.Listening;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.serving.WaitingCalls;
import io.millrace.proto.api.v1.FetchBatchesRequest;
import io.millrace.proto.api.v1.FetchBatchesResponse;
import io.millrace.proto.api.v1.PartitionFetch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Serves fetches. A waiting fetch holds a listener for each partition and a timer, but no thread and no records. Thread-safe. */
final class Fetcher {
    private static final int MAX_WAIT_MILLIS = 30_000;

    private final ServingContext context;
    private final Lookups lookups;
    private final ShardReader reader;
    private final Executor wakeUps;
    private final WaitingCalls waiting;

    /**
     * Creates a fetcher.
     *
     * @param wakeUps runs fetches whose partitions have changed; may throw OVERLOADED
     * @param waiting limits the waiting fetches, by their first topic; further ones are answered at once
     */
    Fetcher(ServingContext context, Lookups lookups, ShardReader reader, Executor wakeUps, WaitingCalls waiting) {
        this.context = context;
        this.lookups = lookups;
        this.reader = reader;
        this.wakeUps = wakeUps;
        this.waiting = waiting;
    }

    /**
     * Reads the partitions. Completing the future ends the wait.
     *
     * @param lent the buffer for the first reading, if the caller has one
     */
    CompletableFuture<FetchBatchesResponse> fetch(FetchBatchesRequest request, Optional<FetchBuffer> lent) {
        Fetch fetch = new Fetch(request, lent);
        fetch.look();
        return fetch.response;
    }

    private LedPartition find(PartitionFetch wanted, ZoneReads zones) {
        LedPartition partition = LedPartition.find(
                context.view(),
                wanted.getStreamName(),
                wanted.getPartition(),
                wanted.hasLeaderEpoch() ? wanted.getLeaderEpoch() : -1,
                zones.isInZone());
        return wanted.hasStreamUid() ? partition.ofStream(wanted.getStreamUid()) : partition;
    }

    private static void checkRange(PartitionFetch wanted, LedPartition partition) {
        if (wanted.getOffset() > partition.endOffset() || wanted.getOffset() < partition.startOffset()) {
            throw partition.outOfRange(wanted.getOffset());
        }
    }

    /** One fetch. {@link Signals} lets one thread at a time work on it. */
    private final class Fetch {
        private final FetchBatchesRequest request;
        private final Optional<FetchBuffer> lent;
        private final ZoneReads zones;
        private final CompletableFuture<FetchBatchesResponse> response = new CompletableFuture<>();
        private final Signals signals = Signals.working();
        private final ColdReads cold = new ColdReads(context.env().timers(), this::signal);
        private volatile boolean expired;
        private boolean listening;

        Fetch(FetchBatchesRequest request, Optional<FetchBuffer> lent) {
            this.lent = lent;
            this.request = request;
            zones = new ZoneReads(context.view(), request);
            expired = request.getWaitMillis() <= 0;
        }

        void look() {
            int seen = signals.pending();
            if (response.isDone()) {
                return;
            }
            var unused = lookups.current(
                            request.getPartitionsList(),
                            wanted -> find(wanted, zones),
                            Fetcher::checkRange,
                            Lookup::dependsOnMetadata)
                    .thenCompose(found -> read(found, seen))
                    .exceptionally(failure -> {
                        response.completeExceptionally(GrpcErrors.unwrap(failure));
                        return null;
                    });
        }

        private CompletableFuture<Void> read(List<Lookup> found, int seen) {
            FetchAttempt attempt = new FetchAttempt(reader, request, zones, found, cold);
            Optional<FetchBuffer> buffer = lent.filter(FetchBuffer::beginReading);
            return CompletableFuture.completedFuture(attempt.into(buffer.orElse(null)))
                    .thenCompose(FetchAttempt::run)
                    .thenAccept(done -> looked(done, seen))
                    .whenComplete((done, failure) -> buffer.ifPresent(FetchBuffer::endReading));
        }

        private void looked(FetchAttempt attempt, int seen) {
            if (request.getProbe()) {
                response.complete(attempt.isEnough() ? attempt.response() : attempt.offsetsOnly());
            } else if ((expired && !attempt.awaitsDownload())
                    || attempt.isEnough()
                    || (!listening && !listen(attempt.lookups()))) {
                response.complete(attempt.response());
            } else if (!signals.answer(seen)) {
                schedule();
            }
        }

        private boolean listen(List<Lookup> partitions) {
            String topic = partitions.isEmpty() ? "" : request.getPartitions(0).getStreamName();
            if (!waiting.enter(topic)) {
                return false;
            }
            listening = true;
            List<AutoCloseable> listeners = new ArrayList<>(partitions.size());
            Timers.Timer timer = context.env()
                    .timers()
                    .after(Duration.ofMillis(Math.min(request.getWaitMillis(), MAX_WAIT_MILLIS)), () -> {
                        expired = true;
                        signal();
                    });
            boolean arrived = false;
            for (int i = 0; i < partitions.size(); i++) {
                LedPartition partition = partitions.get(i).found().orElse(null);
                if (partition != null) {
                    listeners.addAll(partition.listen(reader, this::signal));
                    arrived |= hasChanged(partition, request.getPartitions(i).getOffset());
                }
            }
            var unused = response.whenComplete((done, failure) -> {
                timer.cancel();
                listeners.forEach(Listening::stop);
                waiting.leave(topic);
            });
            if (arrived) {
                signal();
            }
            return true;
        }

        /** Records may have arrived between the read and the registration of the listener. */
        private boolean hasChanged(LedPartition partition, long offset) {
            try {
                return partition.readableEnd(request.getReadUncommitted()) > offset;
            } catch (PartitionException moving) {
                return true;
            }
        }

        private void signal() {
            if (signals.signal()) {
                schedule();
            }
        }

        private void schedule() {
            try {
                wakeUps.execute(this::look);
            } catch (MillraceException overloaded) {
                response.completeExceptionally(overloaded);
            }
        }
    }
}
