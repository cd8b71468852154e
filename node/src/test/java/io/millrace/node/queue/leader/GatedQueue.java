package io.millrace.node.queue.leader;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.record.Block;
import io.millrace.common.record.StoredRecord;
import io.millrace.node.queuestate.MemoryRows;
import io.millrace.node.queuestate.QueueStates;
import io.millrace.node.queuestate.QueueView;
import io.millrace.node.queuestate.StepResult;
import io.millrace.node.replica.state.Replacement;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.internal.v1.ShardMeasure;
import io.millrace.proto.internal.v1.ShardPosition;
import io.millrace.proto.internal.v1.TransferMessagesRequest;
import io.millrace.proto.internal.v1.TransferMessagesResponse;
import io.millrace.proto.storage.v1.Append;
import io.millrace.proto.storage.v1.QueueStep;
import io.millrace.testkit.explore.Actor;
import io.millrace.testkit.explore.Call;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Run;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A standalone queue with its real state, and the real {@link LedQueue} of each term. Each call of a leader is a process of
 * its own, so a freeze makes that call late, and a crash ends the term.
 */
final class GatedQueue {

    private static final long SKIPPED_BY_A_RESTORE = 1000;

    QueueDefinition definition;

    private final Run run;
    private final GatedQueues cluster;
    private final MemoryRows rows;
    private final NavigableMap<Long, QueueHost.Records> blocks = new TreeMap<>();

    /** Entries of the log whose callers have stopped waiting. They are applied before any later one. */
    private final Deque<Runnable> unapplied = new ArrayDeque<>();

    private QueueStates states;
    private long end;
    private Term term;
    private boolean isGone;

    GatedQueue(Run run, GatedQueues cluster, QueueDefinition definition, MemoryRows rows) {
        this.run = run;
        this.cluster = cluster;
        this.definition = definition;
        this.rows = rows;
        states = new QueueStates(rows);
        term = new Term();
    }

    LedQueue leader() {
        return term.leader;
    }

    long end() {
        return end;
    }

    /** @param isSameServer whether the server leads again, and therefore accepts the later steps of its earlier term */
    void changeLeader(boolean isSameServer) {
        if (!isSameServer) {
            applyLog();
        }
        term.isDeposed = !isSameServer;
        term.leader.close(new MillraceException(ErrorCode.NOT_LEADER, "deposed"));
        states = new QueueStates(rows);
        term = new Term();
    }

    void delete() {
        isGone = true;
    }

    GatedQueue copy() {
        GatedQueue copy = new GatedQueue(run, cluster, definition, rows.copy());
        copy.blocks.putAll(blocks);
        copy.end = end;
        return copy;
    }

    /** Prepares a copy as a restore does. */
    void restore(Map<Long, Long> shardEnds) {
        states.cutTo(shardEnds);
        states.drainTo(rows);
        states.skipSequences(definition.uid(), SKIPPED_BY_A_RESTORE);
        states.drainTo(rows);
        end += SKIPPED_BY_A_RESTORE;
    }

    /** Returns the bodies of the messages in any state. */
    List<String> contents() {
        return states.view(definition.uid()).kept(0, 100).stream()
                .filter(it -> !it.moved())
                .map(it -> {
                    QueueHost.Records block = blocks.floorEntry(it.offset()).getValue();
                    return GatedQueues.body(block.records().get((int) (it.offset() - block.baseOffset())));
                })
                .toList();
    }

    boolean hasMessageBefore(long offset) {
        return states.view(definition.uid())
                .oldest()
                .filter(it -> it.row().getOffset() < offset)
                .isPresent();
    }

    void applyLog() {
        while (!unapplied.isEmpty()) {
            unapplied.remove().run();
        }
    }

    private StepResult apply(QueueStep step, @Nullable ByteBuffer block) {
        ClusterTime now = cluster.environment.clusterTime();
        long first = end;
        if (block != null) {
            List<StoredRecord> records = new ArrayList<>();
            Block.read(block).forEach(records::add);
            end += records.size();
            blocks.put(first, new QueueHost.Records(first, end, now.millis(), records));
        }
        Append entry = Append.newBuilder()
                .setArrivalMillis(now.millis())
                .setProbationMillis(Math.max(0, now.probationMillis()))
                .setJumpMillis(now.lastJump().byMillis())
                .setJumpedToMillis(now.lastJump().skippedMillis())
                .build();
        StepResult result = states.apply(
                step,
                entry,
                FeatureLevels.KNOWN,
                index -> new QueueStates.SentBlock(definition.ownShard().uid(), first, now.millis()));
        states.drainTo(rows);
        run.note(name(step) + " leaves " + contents());
        return result;
    }

    private String name(QueueStep step) {
        String kind =
                step.getTake().getUncounted() ? "batch" : step.getStepCase().name();
        return definition.name() + " " + kind.toLowerCase(Locale.ROOT);
    }

    private static MillraceException unknown() {
        return new MillraceException(ErrorCode.OUTCOME_UNKNOWN, "no response");
    }

    private final class Term implements QueueHost, OwnShard {

        final LedQueue leader = new LedQueue(
                this,
                cluster.environment,
                task -> cluster.environment.timers().after(Duration.ZERO, task),
                new byte[16]);

        boolean isDeposed;

        private <T> CompletableFuture<T> call(String what, Call kind, Supplier<CompletableFuture<T>> effect) {
            CompletableFuture<T> response = new CompletableFuture<>();
            Actor.Body call = () -> {
                try {
                    var unused = run.call("call", kind, effect::get, GatedQueue::unknown)
                            .whenComplete((result, failure) -> {
                                if (failure == null) {
                                    response.complete(result);
                                } else {
                                    response.completeExceptionally(failure);
                                }
                            });
                } catch (MillraceException e) {
                    response.completeExceptionally(e);
                } catch (Run.Unwind crash) {
                    changeLeader(false);
                    response.completeExceptionally(unknown());
                }
            };
            // The caller may hold a lock, which a frozen call would keep.
            cluster.environment.timers().after(Duration.ZERO, () -> run.start(what + " ", call));
            return response;
        }

        @Override
        public QueueDefinition definition() {
            return cluster.known(definition.name())
                    .filter(it -> it.uid() == definition.uid())
                    .orElse(definition);
        }

        @Override
        public Optional<QueueDefinition> find(String queue) {
            return cluster.known(queue);
        }

        @Override
        public boolean allows(int featureLevel) {
            return true;
        }

        @Override
        public boolean hasRecentMetadata() {
            return !cluster.holdsMetadataBack();
        }

        /** A step that is on its way to the log when a term ends is rejected. */
        @Override
        public CompletableFuture<StepResult> commit(QueueStep step, @Nullable ByteBuffer block) {
            Term proposedIn = term;
            return call(name(step), Call.WRITE, () -> {
                        if (isGone || isDeposed || !proposedIn.equals(term)) {
                            throw new MillraceException(ErrorCode.NOT_LEADER, "deposed");
                        } else if (run.flips(Event.DELAY, "apply")) {
                            unapplied.add(() -> apply(step, block));
                            throw unknown();
                        }
                        applyLog();
                        return CompletableFuture.completedFuture(apply(step, block));
                    })
                    .exceptionally(failure -> new StepResult.Refused(ErrorCode.OUTCOME_UNKNOWN, failure.toString()));
        }

        @Override
        public <T> T ask(Function<QueueView, T> question) {
            return question.apply(states.view(definition.uid()));
        }

        @Override
        public CompletableFuture<Void> confirmLeadership() {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletableFuture<List<Records>> read(long shardUid, long offset, int maxRecords) {
            return call(definition.name() + " read", Call.READ, () -> {
                List<Records> rest =
                        List.copyOf(blocks.tailMap(blocks.floorKey(offset)).values());
                boolean isCut = maxRecords > 1 && run.flips(Event.CUT, "blocks");
                return CompletableFuture.completedFuture(isCut ? rest.subList(0, 1) : rest);
            });
        }

        @Override
        public CompletableFuture<TransferMessagesResponse> transfer(TransferMessagesRequest request) {
            int restores = cluster.restores;
            boolean isLost = isGone;
            return call(definition.name() + " transfer", Call.SLOW_WRITE, () -> {
                if (isLost || restores != cluster.restores) {
                    throw unknown();
                }
                GatedQueue target = cluster.get(request.getQueueName());
                cluster.leaving(request, definition);
                return target.leader().accept(request).thenApply(response -> {
                    cluster.stored(request, definition, target.definition);
                    return response;
                });
            });
        }

        @Override
        public CompletableFuture<Map<Long, ShardMeasure>> measure(
                Map<ShardInfo, ShardPosition> positions, boolean exact) {
            throw new UnsupportedOperationException("the queue is standalone");
        }

        @Override
        public CompletableFuture<?> remember(StreamOrigin origin) {
            QueueDefinition old = definition;
            StreamInfo stream = old.stream();
            StreamOptions options = stream.options()
                    .withOrigins(stream.options().origins().toBuilder()
                            .addOrigins(origin)
                            .build());
            definition = new QueueDefinition(
                    old.name(),
                    old.uid(),
                    old.spec(),
                    true,
                    GatedQueues.stream((int) old.uid(), old.name(), stream.createdMillis(), options),
                    Optional.empty(),
                    old.holds());
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletableFuture<?> encrypt(String masterKeyId) {
            throw new UnsupportedOperationException("no queue is encrypted");
        }

        @Override
        public byte[] deriveKey(int generation, String purpose) {
            throw new UnsupportedOperationException("no queue is encrypted");
        }

        @Override
        public OwnShard ownShard() {
            return this;
        }

        @Override
        public void trim() {}

        /** Without bounds, the compactor does nothing. */
        @Override
        public Optional<Bounds> bounds() {
            return Optional.empty();
        }

        @Override
        public StoredBlock block(long offset) {
            throw new UnsupportedOperationException("the shard has no bounds");
        }

        @Override
        public CompletableFuture<Boolean> replace(Replacement replacement) {
            throw new UnsupportedOperationException("the shard has no bounds");
        }

        @Override
        public long minFreedBytes() {
            return Long.MAX_VALUE;
        }
    }
}
