package io.millrace.client.internal.group;

import com.google.protobuf.ByteString;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.OutputRecord;
import io.millrace.client.PreparedRange;
import io.millrace.client.ShardProcessor;
import io.millrace.client.internal.lease.Lease;
import io.millrace.client.internal.lease.Position;
import io.millrace.client.internal.lease.Prepared;
import io.millrace.common.function.Functions;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives batches to a {@link ShardProcessor}; its calls come one at a time. */
final class BatchAdapter implements ProcessorAdapter {

    private static final Logger LOG = LoggerFactory.getLogger(BatchAdapter.class);
    private static final int MAX_STATE = 4096;

    private final ShardProcessor.Factory factory;
    private final Lease lease;
    private final int maxState;
    private final PendingCheckpoints pendingCheckpoints;
    private final ShardOutput output;
    private final boolean isManual;
    private final BatchProgress progress = new BatchProgress();
    private final Checkpointer checkpointer = new Checkpointer();
    // Written by the thread that processes, read by the application's.
    private volatile Optional<Position> given = Optional.empty();
    private volatile Optional<Position> lastOfItsRecord = Optional.empty();
    private volatile Optional<Position> committed = Optional.empty();
    private volatile @Nullable ShardProcessor made;

    BatchAdapter(ShardProcessor.Factory factory, Parts parts) {
        this(factory, parts, "");
    }

    /** @param group the group's name; the servers store more state for the group of a function */
    BatchAdapter(ShardProcessor.Factory factory, Parts parts, String group) {
        this.maxState = group.startsWith(Functions.GROUP_PREFIX) ? Functions.MAX_PROGRESS : MAX_STATE;
        this.factory = factory;
        this.lease = parts.lease();
        this.pendingCheckpoints = parts.checkpoints();
        this.output = parts.output();
        this.isManual = parts.isManual();
    }

    @Override
    public boolean isPerLease() {
        return true;
    }

    @Override
    public void started() throws Exception {
        ShardProcessor processor = factory.create();
        made = processor;
        lease.checkpoint()
                .ifPresent(at -> Optional.ofNullable(at.sequence())
                        .ifPresent(record -> processor.resumesAfter(
                                record, at.isPartial() ? OptionalInt.of(at.sub()) : OptionalInt.empty())));
        processor.started(lease.stream(), lease.shardId(), lease.prepared().flatMap(BatchAdapter::range));
    }

    @Override
    public void process(Given batch) throws Exception {
        given = Optional.of(batch.positions().get(batch.positions().size() - 1));
        ConsumerRecord last = batch.records().get(batch.records().size() - 1);
        if (!given.orElseThrow().isPartial()) {
            lastOfItsRecord = Optional.of(Position.within(last.sequenceNumber(), last.subSequenceNumber()));
        }
        // A batch comes again after a failure, and processing what was committed would duplicate its output.
        int done = committed
                .map(end -> (int) batch.records().stream()
                        .filter(record -> Position.within(record.sequenceNumber(), record.subSequenceNumber())
                                        .compareTo(end)
                                <= 0)
                        .count())
                .orElse(0);
        progress.begin(given.orElseThrow());
        try {
            if (done < batch.records().size()) {
                processor()
                        .process(batch.records().subList(done, batch.records().size()), checkpointer);
            }
            progress.returned(
                    batch.records().size() - done, Position.within(last.sequenceNumber(), last.subSequenceNumber()));
        } finally {
            progress.end();
        }
    }

    @Override
    public void givenUp(Position end) {
        progress.givenUp(end);
    }

    @Override
    public void shardEnded() throws Exception {
        processor().shardEnded(checkpointer);
        if (checkpointer.mayHoldRecords()) {
            LOG.warn(
                    "Shard {}/{} is complete, but up to {} of its records lie beyond the last checkpoint, and are not"
                            + " delivered again. If the processor collects records, write them and store a checkpoint"
                            + " in shardEnded or handOver.",
                    lease.stream(),
                    lease.shardId(),
                    progress.beyondCheckpoint());
        }
    }

    @Override
    public void handOver() throws Exception {
        if (made != null) {
            processor().handOver(checkpointer);
        }
    }

    @Override
    public void leaseLost() throws Exception {
        if (made != null) {
            processor().leaseLost();
        }
    }

    /** Empty for one that ends with the shard, which nobody can prepare. */
    private static Optional<PreparedRange> range(Prepared prepared) {
        Position end = prepared.end();
        return Optional.ofNullable(end.sequence())
                .map(last -> new PreparedRange(
                        last,
                        end.isPartial() ? OptionalInt.of(end.sub()) : OptionalInt.empty(),
                        prepared.state().toByteArray()));
    }

    private ShardProcessor processor() {
        return Optional.ofNullable(made).orElseThrow(() -> new IllegalStateException("the processor was not created"));
    }

    private final class Checkpointer implements ShardProcessor.Checkpointer, HeldRecords {

        @Override
        public boolean mayHoldRecords() {
            return isManual && progress.beyondCheckpoint() > 0;
        }

        @Override
        public void requireNoneHeld() {
            if (mayHoldRecords()) {
                throw new UnsafeUseException(
                        "the shard has ended, but up to " + progress.beyondCheckpoint()
                                + " of its records lie beyond the last checkpoint, and would not be delivered again."
                                + " Write what the processor holds and store a checkpoint in handOver, or implement shardEnded");
            }
        }

        @Override
        public void checkpoint() {
            progress.reach().ifPresent(this::store);
        }

        @Override
        public void checkpoint(ConsumerRecord record) {
            store(after(record));
        }

        private void store(Position position) {
            pendingCheckpoints.store(lease.token(), position);
            progress.stored(position);
        }

        @Override
        public void commit(List<OutputRecord> records) {
            Optional<Position> reach = progress.reach();
            if (reach.isEmpty() && !records.isEmpty()) {
                throw new IllegalStateException("shard " + lease.stream() + "/" + lease.shardId()
                        + " has no processed record yet, so there is no checkpoint to commit the output with");
            }
            reach.ifPresent(position -> commit(position, records));
        }

        @Override
        public void commit(ConsumerRecord record, List<OutputRecord> records) {
            commit(after(record), records);
        }

        private synchronized void commit(Position position, List<OutputRecord> records) {
            if (records.isEmpty()) {
                pendingCheckpoints.store(lease.token(), position);
            } else {
                output.commit(position, records);
            }
            committed = Position.later(committed, Optional.of(position));
            progress.stored(position);
        }

        /** A position within a stored record counts as one record of lag, even when nothing of the record is left. */
        private Position after(ConsumerRecord record) {
            Position position = position(record);
            return lastOfItsRecord.filter(position::equals).isPresent()
                    ? Position.after(record.sequenceNumber())
                    : position;
        }

        @Override
        public void prepare(ConsumerRecord record, byte[] state) {
            if (state.length > maxState) {
                throw new IllegalArgumentException(
                        "the state has " + state.length + " bytes; at most " + maxState + " are allowed");
            }
            pendingCheckpoints.prepare(lease.token(), new Prepared(position(record), ByteString.copyFrom(state)));
        }

        private Position position(ConsumerRecord record) {
            boolean own =
                    record.stream().equals(lease.stream()) && record.shardId().equals(lease.shardId());
            Position position = Position.within(record.sequenceNumber(), record.subSequenceNumber());
            if (!own || given.isEmpty() || position.compareTo(given.get()) > 0) {
                throw new IllegalArgumentException(
                        "record " + record + " has not been delivered from shard " + lease.stream() + "/"
                                + lease.shardId() + " yet; checkpoint only records of the current or an earlier batch");
            }
            return position;
        }
    }
}
