package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.record.SequenceNumber;
import io.millrace.delivery.destination.Mark;
import io.millrace.testkit.explore.Call;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.Violation;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** What a cluster stores for a delivery: its stream, of which one shard is open, its definition, and its group's leases. */
final class ModelCluster {

    static final String FIRST_DELIVERY = "d-1";

    private static final long START_MILLIS = 1_767_225_000_000L;

    /** All that a backup has. */
    static final class State {
        private final List<ConsumerRecord> records = new ArrayList<>();
        private final Map<Integer, Mark> checkpoints = new TreeMap<>();
        private final Map<Integer, Prepared> prepared = new TreeMap<>();
        private SequenceNumber next = new SequenceNumber(1_700_000_000, 2, 0);
        private int incarnation = 1;
        private int version = 2;
        private long createdMillis = 1;
        private long lastArrival;
        private long copiedMillis;

        private State copy(long now) {
            State copy = new State();
            copy.records.addAll(records);
            copy.checkpoints.putAll(checkpoints);
            copy.prepared.putAll(prepared);
            copy.next = next;
            copy.incarnation = incarnation;
            copy.version = version;
            copy.createdMillis = createdMillis;
            copy.lastArrival = lastArrival;
            copy.copiedMillis = now;
            return copy;
        }

        @Override
        public String toString() {
            return List.of(
                            records.stream()
                                    .map(it -> List.of(Numbers.of(it.data()), it.sequenceNumber(), it.arrivalMillis()))
                                    .toList(),
                            checkpoints,
                            prepared,
                            List.of(next, incarnation, version, createdMillis, lastArrival, copiedMillis))
                    .toString();
        }
    }

    private final Run run;
    private final Map<Integer, Integer> epochs = new HashMap<>();
    private State state = new State();
    private RestoreInfo restore = RestoreInfo.NONE;
    private long now = START_MILLIS;
    private int restores;

    ModelCluster(Run run) {
        this.run = run;
    }

    void append(String payload) {
        SequenceNumber at = state.next;
        state.next = new SequenceNumber(at.epochSeconds(), at.shardNumber(), at.offset() + 1);
        state.lastArrival = Math.max(state.lastArrival, tick());
        state.records.add(new ConsumerRecord(
                "s",
                String.format(Locale.ROOT, "shardId-%012d", at.shardNumber()),
                at,
                0,
                "key",
                Optional.empty(),
                payload.getBytes(StandardCharsets.UTF_8),
                state.lastArrival));
    }

    private long tick() {
        now += 1000;
        return now;
    }

    void moveClock(Duration by) {
        now += by.toMillis();
    }

    List<ConsumerRecord> records() {
        return List.copyOf(state.records);
    }

    Set<String> shardIds() {
        return state.records.stream().map(ConsumerRecord::shardId).collect(Collectors.toSet());
    }

    /** Returns the records behind the checkpoints, a parent's before its child's. */
    List<ConsumerRecord> unread() {
        return state.records.stream()
                .filter(it -> {
                    Mark checkpoint = state.checkpoints.get(shard(it));
                    return checkpoint == null || Mark.of(it).compareTo(checkpoint) > 0;
                })
                .toList();
    }

    static int shard(ConsumerRecord record) {
        return record.sequenceNumber().shardNumber();
    }

    void remove(ConsumerRecord record) {
        state.records.remove(record);
    }

    /** Closes the open shard. Later records go to its child. */
    void split() {
        state.next = new SequenceNumber(state.next.epochSeconds() + 1, state.next.shardNumber() + 1 + 10 * restores, 0);
    }

    boolean isClosed(int shard) {
        return shard != state.next.shardNumber();
    }

    /** Deletes the stream and the delivery, and creates both again under their names. */
    void recreate() {
        State empty = new State();
        empty.incarnation = state.incarnation + 1 + 10 * restores;
        empty.next = new SequenceNumber(state.next.epochSeconds() + 100, 2, 0);
        empty.createdMillis = tick();
        state = empty;
        revokeLeases();
    }

    String deliveryId() {
        return "d-" + state.incarnation;
    }

    long createdMillis() {
        return state.createdMillis;
    }

    int version() {
        return state.version;
    }

    void update() {
        state.version++;
    }

    State backUp() {
        return state.copy(tick());
    }

    /**
     * Replaces the cluster with a backup.
     *
     * @param age sizes the gap, so that a newer backup can continue below the offsets of an earlier restore
     */
    void restore(State backup, int age) {
        restores++;
        restore = new RestoreInfo(RestoreInfo.PROVISIONAL_PREFIX + restores, backup.copiedMillis, 0).startedAt(tick());
        state = backup.copy(0);
        long gap = (10L * age + restores) * 2 * RestoreInfo.MIN_SKIPPED_OFFSETS;
        state.next = new SequenceNumber(state.next.epochSeconds(), state.next.shardNumber(), state.next.offset() + gap);
    }

    Overlap overlap() {
        return Overlap.of(restore, state.createdMillis);
    }

    Optional<Prepared> prepared(int shard) {
        return Optional.ofNullable(state.prepared.get(shard));
    }

    Optional<Mark> checkpoint(int shard) {
        return Optional.ofNullable(state.checkpoints.get(shard));
    }

    void revokeLeases() {
        epochs.replaceAll((shard, epoch) -> epoch + 1);
    }

    /** Takes a shard from its holder. */
    Lease acquire(int shard) {
        return new Held(shard, epochs.merge(shard, 1, Integer::sum));
    }

    @Override
    public String toString() {
        return state + " " + restore + " " + now;
    }

    private final class Held implements Lease, Continuity {
        private final int shard;
        private final int epoch;

        /** No destination loses commits here, so a commit that does not find this would be a false alarm. */
        private Optional<Mark> progress;

        Held(int shard, int epoch) {
            this.shard = shard;
            this.epoch = epoch;
            progress = Optional.ofNullable(state.checkpoints.get(shard));
        }

        @Override
        public Continuity continuity() {
            return this;
        }

        @Override
        public Optional<List<Mark>> required() {
            return Optional.of(progress.stream().toList());
        }

        @Override
        public void committed(ConsumerRecord last) {
            progress = Optional.of(Mark.of(last));
        }

        @Override
        public void rejected() {
            run.violate(Violation.FALSE_REPORT, "the destination is taken to lack " + progress);
        }

        @Override
        public void prepare(ConsumerRecord last, byte[] plan) {
            call("prepare", last, () -> state.prepared.put(shard, new Prepared(Mark.of(last), RangePlan.of(plan))));
        }

        @Override
        public void checkpoint(ConsumerRecord last) {
            call("checkpoint", last, () -> {
                state.checkpoints.put(shard, Mark.of(last));
                state.prepared.computeIfPresent(
                        shard, (key, range) -> Mark.of(last).compareTo(range.end()) >= 0 ? null : range);
            });
        }

        private void call(String what, ConsumerRecord last, Runnable change) {
            boolean wasHeld = run.call(
                    what,
                    Call.WRITE,
                    () -> {
                        boolean isHeld = epochs.get(shard) == epoch;
                        run.note(
                                what + " at offset " + last.sequenceNumber().offset() + (isHeld ? "" : " is rejected"));
                        if (isHeld) {
                            change.run();
                        }
                        return isHeld;
                    },
                    () -> new MillraceException(ErrorCode.UNAVAILABLE, "no response"));
            if (!wasHeld) {
                throw new MillraceException(ErrorCode.LEASE_LOST, "the shard has another holder");
            }
        }
    }
}
