package io.millrace.node.share;

import io.millrace.common.concurrent.Signals;
import io.millrace.common.env.Timers;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.node.cluster.Listening;
import io.millrace.node.partition.ColdReads;
import io.millrace.node.partition.FetchAttempt;
import io.millrace.node.partition.LedPartition;
import io.millrace.node.partition.Lookup;
import io.millrace.node.partition.Lookups;
import io.millrace.node.partition.PartitionException;
import io.millrace.node.partition.PartitionRead;
import io.millrace.node.partition.ZoneReads;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.serving.WaitingCalls;
import io.millrace.node.sharestate.Claim;
import io.millrace.node.sharestate.Holder;
import io.millrace.proto.api.v1.FetchBatchesRequest;
import io.millrace.proto.api.v1.PartitionError;
import io.millrace.proto.api.v1.ShareAcknowledgment;
import io.millrace.proto.api.v1.SharePartitionResult;
import io.millrace.proto.api.v1.ShareRecordsRequest;
import io.millrace.proto.api.v1.ShareRecordsResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * One call of a share consumer. It applies the acknowledgments, and fetches while they are being stored. A fetch reads first, and then
 * locks those of the records that are still free. If another consumer was faster, it reads again. A waiting call holds listeners and
 * a timer, but no thread, no records and no locks. {@link Signals} lets one thread at a time work on it.
 */
final class ShareCall {
    private static final int MAX_WAIT_MILLIS = 30_000;

    /** Share consumers repeat a failed fetch at once, so an error is delayed by this much unless there are records too. */
    private static final int ERROR_WAIT_MILLIS = 100;

    private final Node node;
    private final ShareRecordsRequest request;

    private final Holder holder;
    private final CompletableFuture<ShareRecordsResponse.Builder> fetched = new CompletableFuture<>();
    private final Signals signals = Signals.working();
    private final ColdReads cold;
    private volatile ShareDefinition group;
    private volatile boolean expired;
    private boolean listening;
    private boolean failedBefore;

    /**
     * What all calls on a node share.
     *
     * @param wakeUps continues calls that had to wait; may throw OVERLOADED
     * @param waiting has a permit for each further call that may wait
     */
    record Node(
            ServingContext context,
            Lookups lookups,
            ShareDefinitions definitions,
            LedShares shares,
            ShardReader reader,
            Executor wakeUps,
            WaitingCalls waiting) {}

    /** A partition of the request. It has no share if all its shards have expired. */
    private record Target(Lookup lookup, CompletableFuture<Optional<LedShare>> share) {}

    /** A partition that may have free records from an offset on. */
    private record Wanted(int index, LedShare share, long offset) {}

    ShareCall(Node node, ShareRecordsRequest request, ShareDefinition group) {
        this.node = node;
        this.request = request;
        this.group = group;
        cold = new ColdReads(node.context().env().timers(), this::signal);
        holder = new Holder(request.getSession(), request.getCallNumber());
        expired = request.getWaitMillis() <= 0;
    }

    /** Serves the call. If the caller completes the response first, the wait ends, and nothing stays locked. */
    void run(CompletableFuture<ShareRecordsResponse> response) {
        var unusedEnd = response.whenComplete((done, failure) -> fetched.cancel(false));
        var unused = targets().thenCompose(this::serve).whenComplete((result, failure) -> {
            if (failure != null || !response.complete(result)) {
                withdraw();
            }
            if (failure != null) {
                response.completeExceptionally(GrpcErrors.unwrap(failure));
            }
        });
    }

    private CompletableFuture<ShareRecordsResponse> serve(List<Target> targets) {
        List<CompletableFuture<Optional<PartitionException>>> acknowledged = IntStream.range(0, targets.size())
                .mapToObj(i ->
                        acknowledge(targets.get(i), request.getPartitions(i).getAcknowledgmentsList()))
                .toList();
        endLocks(node.shares(), request);
        look(() -> CompletableFuture.completedFuture(targets));
        return fetched.thenCombine(
                CompletableFuture.allOf(acknowledged.toArray(CompletableFuture<?>[]::new)), (response, stored) -> {
                    for (int i = 0; i < acknowledged.size(); i++) {
                        SharePartitionResult.Builder result = response.getResultsBuilder(i);
                        acknowledged
                                .get(i)
                                .join()
                                .ifPresent(failure -> result.setAcknowledgmentError(failure.error())
                                        .setAcknowledgmentMessage(failure.text()));
                    }
                    return response.setLockMillis(group.configs().lockMillis()).build();
                });
    }

    /** Ends the locks that a request gives up without naming them. */
    private static void endLocks(LedShares shares, ShareRecordsRequest request) {
        if (request.getUnansweredCall() != 0) {
            shares.unlock(
                    request.getGroupName(),
                    new Holder(request.getSession(), request.getUnansweredCall())::equals,
                    false);
        }
        if (request.getEnding() != ShareRecordsRequest.Ending.ENDING_NONE) {
            shares.unlock(
                    request.getGroupName(),
                    other -> other.session().equals(request.getSession()),
                    request.getEnding() == ShareRecordsRequest.Ending.ENDING_BROKEN);
        }
    }

    private void withdraw() {
        node.shares().unlock(group.name(), holder::equals, false);
    }

    private CompletableFuture<Optional<PartitionException>> acknowledge(
            Target target, List<ShareAcknowledgment> acknowledgments) {
        if (acknowledgments.isEmpty()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return target.share()
                .thenCompose(share -> share.map(it -> ShareAcknowledgments.apply(
                                it,
                                group.configs(),
                                holder.session(),
                                acknowledgments,
                                node.shares().nowMillis()))
                        .orElseGet(() -> CompletableFuture.completedFuture(null)))
                .handle((stored, failure) -> Optional.ofNullable(failure).map(PartitionException::of));
    }

    /** Like {@link #targets}, after a wait during which the configs of the group may have changed. */
    private CompletableFuture<List<Target>> currentTargets() {
        CompletableFuture<ShareDefinition> current = node.definitions().get(request.getGroupName(), false);
        return current.thenComposeAsync(
                found -> {
                    group = found;
                    return targets();
                },
                current.isDone() ? Runnable::run : node.wakeUps());
    }

    /** Looks up the partitions. When the future completes, so have those of their shares. */
    private CompletableFuture<List<Target>> targets() {
        return node.lookups()
                .current(
                        request.getPartitionsList(),
                        wanted -> node.lookups()
                                .find(wanted.getStreamName(), wanted.getPartition(), -1)
                                .ofStream(wanted.getStreamUid()),
                        (wanted, partition) -> {},
                        lookup -> lookup.dependsOnMetadata()
                                || lookup.found().filter(this::mayHaveContinued).isPresent())
                .thenCompose(found -> {
                    List<Target> targets = found.stream()
                            .map(lookup -> new Target(
                                    lookup,
                                    CompletableFuture.completedFuture(lookup).thenCompose(it -> open(it.get()))))
                            .toList();
                    CompletableFuture<Void> opened = CompletableFuture.allOf(
                            targets.stream().map(Target::share).toArray(CompletableFuture<?>[]::new));
                    return opened.isDone()
                            ? CompletableFuture.completedFuture(targets)
                            : opened.handleAsync((done, failure) -> targets, node.wakeUps());
                });
    }

    /** A new shard, with a newer row, may have continued an idle partition without this node knowing it yet. */
    private boolean mayHaveContinued(LedPartition partition) {
        return partition.info().isIdle()
                && partition.lastShard().isPresent()
                && node.shares().find(group.name(), partition).isEmpty();
    }

    private CompletableFuture<Optional<LedShare>> open(LedPartition partition) {
        if (partition.lastShard().isEmpty()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        CompletableFuture<Optional<LedShare>> share =
                node.shares().open(group, partition).thenApply(Optional::of);
        // The lookup does not confirm the leader of an idle partition, whose records do not change. Its shares do.
        return partition.info().isIdle()
                ? partition.replica().log().leaseBarrier().thenCompose(led -> share)
                : share;
    }

    private void look(Supplier<CompletableFuture<List<Target>>> targets) {
        int seen = signals.pending();
        if (!fetched.isDone()) {
            var unused = targets.get().thenCompose(found -> read(found, seen)).exceptionally(failure -> {
                fetched.completeExceptionally(failure);
                return null;
            });
        }
    }

    private CompletableFuture<Void> read(List<Target> targets, int seen) {
        ShareRecordsResponse.Builder response = ShareRecordsResponse.newBuilder();
        List<Wanted> wanted = new ArrayList<>();
        for (int i = 0; i < targets.size(); i++) {
            SharePartitionResult.Builder result = response.addResultsBuilder();
            try {
                wanted(i, targets.get(i)).ifPresent(wanted::add);
            } catch (RuntimeException e) {
                fail(result, e);
            }
        }
        FetchBatchesRequest.Builder fetch = FetchBatchesRequest.newBuilder()
                .setMaxBytes(request.getMaxBytes())
                .setMinBytes(request.getMinBytes())
                .setReadUncommitted(group.configs().readsUncommitted());
        wanted.forEach(it -> fetch.addPartitionsBuilder().setOffset(it.offset()).setMaxBytes(request.getMaxBytes()));
        FetchBatchesRequest reads = fetch.build();
        List<Lookup> lookups =
                wanted.stream().map(it -> targets.get(it.index()).lookup()).toList();
        return new FetchAttempt(
                        node.reader(), reads, new ZoneReads(node.context().view(), reads), lookups, cold)
                .limitedTo(request.getMaxRecords())
                .run()
                .thenAccept(attempt -> {
                    boolean over = (expired && !attempt.awaitsDownload()) || request.getMaxRecords() <= 0;
                    if (((over || attempt.isEnough()) && lock(wanted, attempt, response))
                            || over
                            || !waits(targets, response)) {
                        if (!fetched.complete(response)) {
                            withdraw();
                        }
                    } else if (!signals.answer(seen)) {
                        schedule();
                    }
                });
    }

    private Optional<Wanted> wanted(int index, Target target) {
        if (request.getMaxRecords() <= 0 || !request.getPartitions(index).getFetch()) {
            return Optional.empty();
        }
        LedPartition partition = target.lookup().get();
        long end = partition.readableEnd(group.configs().readsUncommitted());
        return target.share()
                .join()
                .map(share -> new Wanted(index, share, share.apply(window -> {
                    window.trim(partition.startOffset());
                    return window.wantedOffset();
                })))
                .filter(wanted -> wanted.offset() < end);
    }

    /** Returns whether anything was locked. */
    private boolean lock(List<Wanted> all, FetchAttempt attempt, ShareRecordsResponse.Builder response) {
        Claim claim = new Claim(holder, request.getMaxRecords(), request.getWholeBatches());
        for (int i = 0; i < all.size(); i++) {
            Wanted wanted = all.get(i);
            SharePartitionResult.Builder result = response.getResultsBuilder(wanted.index());
            try {
                PartitionRead read = attempt.result(i);
                if (read.page().advances()) {
                    ShareReads.lock(
                            wanted.share(),
                            wanted.offset(),
                            read,
                            claim,
                            node.shares().nowMillis(),
                            node.reader().quotas(),
                            result);
                    // If the read had only gaps or records that are taken, the next one begins further on.
                    signal();
                }
            } catch (RuntimeException e) {
                wanted.share()
                        .update(window -> window.unlock(
                                holder::equals, false, node.shares().nowMillis()));
                fail(result, e);
            }
        }
        return !claim.isEmpty();
    }

    private static void fail(SharePartitionResult.Builder result, RuntimeException cause) {
        PartitionException failure = PartitionException.of(cause);
        result.getBatchesBuilder().setError(failure.error()).setErrorMessage(failure.text());
    }

    /** Prepares a call that has no records for waiting, and returns false if it may not wait. */
    private boolean waits(List<Target> targets, ShareRecordsResponse.Builder response) {
        if (!failedBefore
                && response.getResultsOrBuilderList().stream()
                        .anyMatch(result -> result.getBatches().getError() != PartitionError.PARTITION_ERROR_NONE)) {
            failedBefore = true;
            expireAfter(ERROR_WAIT_MILLIS);
        }
        if (!listening && node.waiting().enter(request.getGroupName())) {
            listening = true;
            List<AutoCloseable> listeners = new ArrayList<>();
            try {
                targets.stream()
                        .filter(target -> !target.share().isCompletedExceptionally())
                        .forEach(target -> listen(target, listeners));
            } finally {
                var unused = fetched.whenComplete((done, failure) -> {
                    listeners.forEach(Listening::stop);
                    node.waiting().leave(request.getGroupName());
                });
            }
            expireAfter(Math.min(request.getWaitMillis(), MAX_WAIT_MILLIS));
            // Records may have arrived or become free before the listeners were there.
            signal();
        }
        return listening;
    }

    private void listen(Target target, List<AutoCloseable> listeners) {
        target.share().join().ifPresent(share -> listeners.add(share.listen(this::signal)));
        listeners.addAll(target.lookup().get().listen(node.reader(), this::signal));
    }

    private void expireAfter(int millis) {
        Timers.Timer timer = node.context().env().timers().after(Duration.ofMillis(Math.max(0, millis)), () -> {
            expired = true;
            signal();
        });
        var unused = fetched.whenComplete((done, failure) -> timer.cancel());
    }

    private void signal() {
        if (signals.signal()) {
            schedule();
        }
    }

    private void schedule() {
        try {
            node.wakeUps().execute(() -> look(this::currentTargets));
        } catch (MillraceException overloaded) {
            fetched.completeExceptionally(overloaded);
        }
    }
}
