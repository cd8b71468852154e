package io.millrace.node.read;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.iterator.IteratorToken;
import io.millrace.node.peer.Origin;
import io.millrace.node.peer.Tip;
import io.millrace.node.reader.Page;
import io.millrace.node.reader.ReadLimit;
import io.millrace.node.reader.ReadQuotas;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.serving.WaitingCalls;
import io.millrace.node.shard.OpenTransaction;
import io.millrace.node.shard.ShardOffsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.ToLongFunction;

/**
 * Serves GetRecords. It reads from the local replica, whether leader or follower, because applied records are
 * committed. A node without a replica forwards the call to a node that has one. At the end of the replica,
 * {@link io.millrace.node.peer.Tips} determines whether the shard ends there too, and any missing records are fetched
 * from the leader. A waiting poll holds a listener and a timer, but no thread. This class is thread-safe and reads from
 * disk on the calling thread.
 */
public final class RecordPoller {

    /** The next records of a leaving shard arrive in another group, so a poll must not wait long for them here. */
    private static final int LEAVING_WAIT_MILLIS = 50;

    private final ServingContext context;
    private final ShardReader reader;
    private final ShardEnd ends;
    private final ToLongFunction<GroupId> completeBefore;
    private final RemotePolls remote;
    private final Executor wakeUps;
    private final WaitingCalls waiting;

    /**
     * Creates a poller.
     *
     * @param completeBefore gives a time such that all earlier records of a group are applied here, or 0
     * @param wakeUps runs polls whose shard has changed; may read from disk and may throw OVERLOADED
     * @param waiting limits the waiting polls; further ones are rejected with OVERLOADED
     */
    public RecordPoller(
            ServingContext context,
            ShardReader reader,
            ShardEnd ends,
            ToLongFunction<GroupId> completeBefore,
            Executor wakeUps,
            WaitingCalls waiting) {
        this.context = context;
        this.reader = reader;
        this.ends = ends;
        this.completeBefore = completeBefore;
        this.remote = new RemotePolls(context);
        this.wakeUps = wakeUps;
        this.waiting = waiting;
    }

    /**
     * Reads from an iterator's position.
     *
     * @return a future that fails with INVALID_ARGUMENT or EXPIRED_ITERATOR for a bad iterator, RESOURCE_NOT_FOUND if
     *     the shard no longer exists, THROUGHPUT_EXCEEDED, OVERLOADED, or CORRUPT if no replica has an intact copy of
     *     the block
     */
    public CompletableFuture<ReadBatch> poll(PollRequest request, Origin origin) {
        try {
            IteratorToken token = context.tokens().read(request.iterator());
            StreamInfo stream = context.catalog().find(token.streamUid()).orElseThrow(RecordPoller::gone);
            ShardInfo shard = context.catalog().shard(stream, token.shardUid()).orElseThrow(RecordPoller::gone);
            Optional<GroupReplica> replica = reader.replicaOf(shard);
            if (replica.isEmpty()) {
                return remote.poll(shard, request, origin);
            }
            charge(stream, shard, request);
            return poll(new LocalPoll(stream, shard, replica.get(), token.offset(), request, origin));
        } catch (MillraceException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private CompletableFuture<ReadBatch> poll(LocalPoll poll) {
        long began = context.env().time().monotonicNanos();
        return attemptOrAsk(poll).thenCompose(first -> {
            if (first.isNews() || poll.request().waitMillis() == 0) {
                context.metrics().get(poll.stream().name(), context.env().time().monotonicNanos() - began);
                return CompletableFuture.completedFuture(first);
            }
            return await(poll);
        });
    }

    private CompletableFuture<ReadBatch> await(LocalPoll poll) {
        String stream = poll.stream().name();
        if (!waiting.enter(stream)) {
            return CompletableFuture.failedFuture(new MillraceException(
                    ErrorCode.OVERLOADED,
                    "too many polls are waiting for stream " + stream
                            + " on this node; retry later, or poll without waiting"));
        }
        boolean wasLeaving = isLeaving(poll);
        LongPoll<ReadBatch> wait = new LongPoll<>(
                () -> !wasLeaving && isLeaving(poll)
                        ? attemptOrAsk(poll).thenApply(Optional::of)
                        : attempt(poll, Goal.ANY_RECORDS),
                () -> attemptOrAsk(poll),
                wakeUps);
        return wait.start(
                        changed -> reader.await(poll.replica(), poll.shard().uid(), changed),
                        context.env().timers(),
                        Duration.ofMillis(Math.min(
                                poll.request().waitMillis(), wasLeaving ? LEAVING_WAIT_MILLIS : Integer.MAX_VALUE)))
                .whenComplete((batch, failure) -> waiting.leave(stream));
    }

    private static boolean isLeaving(LocalPoll poll) {
        return poll.replica()
                .shard(poll.shard().uid())
                .filter(shard -> shard.move().isLeaving())
                .isPresent();
    }

    /** A long poll does not count against the call rate, because it is the alternative to frequent polling. */
    private void charge(StreamInfo stream, ShardInfo shard, PollRequest request) {
        Duration wait = request.waitMillis() == 0
                ? reader.quotas().takeCall(stream, shard)
                : reader.quotas().admit(stream, shard);
        if (!wait.isZero()) {
            throw Refusals.rateExceeded(stream.name(), shard.id()).withRetryAfter(wait);
        }
    }

    /** Reads from the local replica or, at its end, from the leader. */
    private CompletableFuture<ReadBatch> attemptOrAsk(LocalPoll poll) {
        // Imported records keep their arrival times, which lie in the past.
        boolean imports = poll.replica()
                .shard(poll.shard().uid())
                .filter(shard -> shard.mirror().importsOnly())
                .isPresent();
        long complete = imports ? 0 : completeBefore(poll);
        return attempt(poll, Goal.ALL_ACKNOWLEDGED)
                .thenCompose(here -> here.isPresent()
                        ? CompletableFuture.completedFuture(here.get())
                        : context.tips().of(poll.replica(), poll.shard().uid()).thenCompose(tip -> beyond(poll, tip)))
                .thenApply(batch -> batch.completeBefore(complete));
    }

    /** An open transaction holds back every record that has arrived since its first one. */
    private long completeBefore(LocalPoll poll) {
        long applied = completeBefore.applyAsLong(poll.shard().group());
        if (poll.replica()
                .shard(poll.shard().uid())
                .filter(shard -> shard.move().isFrozen() || shard.move().isHeld())
                .isPresent()) {
            return 0;
        }
        return poll.replica().transactions().openIn(poll.shard().uid()).stream()
                .limit(1)
                .mapToLong(OpenTransaction::sinceMillis)
                .reduce(applied, Math::min);
    }

    /** The replica may have applied more entries during the query to the leader. */
    private CompletableFuture<ReadBatch> beyond(LocalPoll poll, Optional<Tip> tip) {
        return attempt(poll, Goal.ALL_ACKNOWLEDGED).thenCompose(here -> {
            if (here.isPresent()) {
                return CompletableFuture.completedFuture(here.get());
            }
            long from = poll.replica()
                    .shard(poll.shard().uid())
                    .map(view -> view.offsets().startOfRead(poll.offset()))
                    .orElse(poll.offset());
            return tip.filter(end -> end.nextOffset() > from && poll.origin() == Origin.CLIENT)
                    .map(end -> ahead(poll, from, end))
                    .orElseGet(() -> CompletableFuture.completedFuture(nothing(poll, from, tip)));
        });
    }

    /** A failure to fetch the records from the leader is ignored, because this replica will have them shortly. */
    private CompletableFuture<ReadBatch> ahead(LocalPoll poll, long from, Tip tip) {
        ReadBatch later = nothing(poll, from, Optional.of(tip));
        return reader.readAhead(poll.replica(), poll.shard().uid(), from, limit(poll))
                .thenApply(page -> page.advances() ? batch(poll, page, Optional.of(tip)) : later)
                .exceptionally(failure -> later);
    }

    /** How much an attempt must return. */
    private enum Goal {
        /** All records that were acknowledged before the poll began, up to its limits. */
        ALL_ACKNOWLEDGED,
        /**
         * Whatever this replica has. A waiting poll has already established that there were no records when it began.
         */
        ANY_RECORDS
    }

    /** Returns records, gaps or the end of the shard, or empty if none of them is available yet. */
    private CompletableFuture<Optional<ReadBatch>> attempt(LocalPoll poll, Goal goal) {
        Optional<ShardView> view = poll.replica().shard(poll.shard().uid());
        if (view.isEmpty()) {
            return CompletableFuture.failedFuture(left(poll));
        }
        ShardOffsets offsets = view.get().offsets();
        if (!offsets.hasMore(poll.offset())) {
            return CompletableFuture.completedFuture(
                    view.get().isComplete() ? end(poll, offsets.startOfRead(poll.offset())) : Optional.empty());
        }
        return reader.read(poll.replica(), poll.shard().uid(), poll.offset(), limit(poll))
                .thenCompose(page -> measured(poll, page, Tip.of(view.get()), goal));
    }

    /** Only a read that reaches the end of this replica needs to query the end of the shard. */
    private CompletableFuture<Optional<ReadBatch>> measured(LocalPoll poll, Page page, Tip local, Goal goal) {
        if (!page.advances()) {
            return CompletableFuture.completedFuture(Optional.empty()); // trimmed between the two reads of the shard
        }
        if (page.next() < local.nextOffset()) {
            return CompletableFuture.completedFuture(Optional.of(batch(poll, page, Optional.of(local))));
        }
        return context.tips()
                .of(poll.replica(), poll.shard().uid())
                .thenCompose(tip -> (goal == Goal.ALL_ACKNOWLEDGED && tip.isPresent()
                                ? upTo(tip.get(), poll, page)
                                : CompletableFuture.completedFuture(page))
                        .thenApply(all -> Optional.of(batch(poll, all, tip))));
    }

    /**
     * Adds the records up to the tip that fit the poll's limits, fetching them from the leader if this replica does not
     * have them yet.
     */
    private CompletableFuture<Page> upTo(Tip tip, LocalPoll poll, Page page) {
        long uid = poll.shard().uid();
        Optional<ReadLimit> rest = limit(poll).after(page);
        boolean isHere = poll.replica()
                .shard(uid)
                .filter(view -> view.offsets().hasMore(page.next()))
                .isPresent();
        if (page.next() >= tip.nextOffset() || rest.isEmpty() || !(isHere || poll.origin() == Origin.CLIENT)) {
            return CompletableFuture.completedFuture(page);
        }
        ReadLimit limit = rest.get();
        return (isHere
                        ? reader.read(poll.replica(), uid, page.next(), limit)
                        : reader.readAhead(poll.replica(), uid, page.next(), limit))
                .exceptionally(failure -> Page.empty(page.next()))
                .thenCompose(more -> page.isContinuedBy(more) && more.rawBytes() <= limit.bytes()
                        ? upTo(tip, poll, page.plus(more))
                        : CompletableFuture.completedFuture(page));
    }

    private static ReadLimit limit(LocalPoll poll) {
        return new ReadLimit(poll.request().maxRecords(), poll.request().maxBytes());
    }

    private ReadBatch batch(LocalPoll poll, Page page, Optional<Tip> tip) {
        reader.quotas().charge(poll.stream(), poll.shard(), ReadQuotas.SHARED, page.payloadBytes(), page.records());
        long behind = Lag.millisBehind(page, tip, context.env().time().wallMillis());
        return ReadBatch.of(poll.shard(), page, iterator(poll, page.next()), behind);
    }

    private Optional<ReadBatch> end(LocalPoll poll, long offset) {
        StreamInfo latest = context.catalog().find(poll.stream().uid()).orElse(poll.stream());
        return ends.children(latest, poll.shard()).map(children -> ReadBatch.end(poll.shard(), offset, children));
    }

    private ReadBatch nothing(LocalPoll poll, long offset, Optional<Tip> tip) {
        return ReadBatch.of(
                poll.shard(), Page.empty(offset), iterator(poll, poll.offset()), Lag.millisBehind(offset, tip));
    }

    private String iterator(LocalPoll poll, long offset) {
        return context.tokens().issue(poll.stream().uid(), poll.shard().uid(), offset);
    }

    /**
     * Returns the error for a shard that this replica no longer has: either the shard was dropped or the replica is
     * being replaced.
     */
    private MillraceException left(LocalPoll poll) {
        boolean exists = context.catalog()
                .find(poll.stream().uid())
                .flatMap(stream -> stream.shard(poll.shard().id()))
                .isPresent();
        return exists
                ? new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        "the replica of " + poll.shard().id() + " on this node is being replaced")
                : gone();
    }

    private static MillraceException gone() {
        return new MillraceException(
                ErrorCode.RESOURCE_NOT_FOUND, "The shard of this iterator, or its stream, no longer exists.");
    }
}
