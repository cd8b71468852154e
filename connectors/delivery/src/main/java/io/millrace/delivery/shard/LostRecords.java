package io.millrace.delivery.shard;

import com.google.common.base.Suppliers;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.ReadRecord;
import io.millrace.client.ShardDescription;
import io.millrace.client.ShardEvent;
import io.millrace.client.ShardSetReader;
import io.millrace.client.StartPosition;
import io.millrace.common.error.SafeText;
import io.millrace.common.id.ShardId;
import io.millrace.common.record.SequenceNumber;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.destination.Positions;
import io.millrace.delivery.destination.TableException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a table the records between its positions and the progress of a delivery. Any server may do so at any time, because the
 * table skips what it has. A table that has neither a position nor a {@link FirstCommit} for a shard or its ancestors is a new
 * one, which is owed nothing.
 * An instance serves one comparison. Not thread-safe; calls block.
 */
final class LostRecords {

    private static final Logger LOG = LoggerFactory.getLogger(LostRecords.class);
    private static final int MAX_RECORDS = 100_000;
    private static final long MAX_SILENCE_SECONDS = 30;

    /**
     * The stream of a delivery.
     *
     * @param start where the delivery has begun
     * @param shards returns those that have not expired
     */
    record Source(
            String stream,
            StartPosition start,
            Supplier<List<ShardDescription>> shards,
            Supplier<ShardSetReader> readers) {}

    /**
     * What the commits of a shard build on.
     *
     * @param identity that of the table's positions
     * @param first absent if this server has never seen the table without a position for the shard
     * @param required see {@link Continuity#required}
     */
    record Basis(String identity, Optional<FirstCommit> first, List<Mark> required) {

        Basis requiring(Mark end) {
            return new Basis(identity, first, List.of(end));
        }
    }

    private final DeliveryParts parts;
    private final Source source;
    private final BiConsumer<List<Mark>, List<ConsumerRecord>> sender;
    private final Map<Integer, ShardDescription> shards;
    private final Function<Set<Integer>, Positions> table;
    private final Positions positions;
    private final Notes notes;
    private final ShardEnds ends;

    /** The ends that {@link #requireReached} has let pass. */
    private final Set<Mark> settled = new HashSet<>();

    /** Whether an ancestor has expired, and nothing names its own ancestors. */
    private boolean isLineageBroken;

    private final Runnable expiredEnds = once(this::requireExpiredEnds);
    private final Runnable retries = once(this::compareRetries);

    /** The results of {@link #completeClosed}, which the children of a split share. */
    private final Map<Integer, List<Mark>> closed = new HashMap<>();

    /** @param sender commits consecutive records of a shard, if the table has reached some positions */
    LostRecords(
            DeliveryParts parts,
            Source source,
            Function<Set<Integer>, Positions> table,
            BiConsumer<List<Mark>, List<ConsumerRecord>> sender) {
        this.parts = parts;
        this.source = source;
        this.sender = sender;
        this.table = table;
        notes = new Notes(parts.store(), parts.target(), source.stream(), ".start");
        ends = new ShardEnds(parts.store(), parts.target(), source.stream());
        shards = source.shards().get().stream().collect(Collectors.toMap(it -> number(it.shardId()), it -> it));
        positions = table.apply(shards.keySet().stream()
                .flatMap(shard -> Stream.concat(Stream.of(shard), parents(shard).stream()))
                .collect(Collectors.toSet()));
    }

    /** All shards share the result of such a check, and also its failure. */
    private static Runnable once(Runnable check) {
        Supplier<Optional<RuntimeException>> failure = Suppliers.memoize(() -> {
            try {
                check.run();
                return Optional.empty();
            } catch (RuntimeException e) {
                return Optional.of(e);
            }
        });
        return () -> failure.get().ifPresent(e -> {
            throw e;
        });
    }

    private static int number(String shardId) {
        return ShardId.parse(shardId).number();
    }

    private List<Integer> parents(int shard) {
        ShardDescription found = shards.get(shard);
        return found == null
                ? List.of()
                : found.parents().stream().map(LostRecords::number).toList();
    }

    /**
     * Sends what the table lacks of a shard and its ancestors.
     *
     * @param progress the last record that the delivery has committed in the shard
     * @param earlier the previous result on this server
     */
    Basis complete(int shard, Optional<Mark> progress, Optional<Basis> earlier, BooleanSupplier isStopping) {
        Optional<Basis> same = earlier.filter(it -> it.identity().equals(positions.identity()));
        Optional<FirstCommit> known = same.flatMap(Basis::first);
        Optional<Mark> own = positions.of(shard);
        if (own.isPresent()) {
            Mark end = progress.orElse(own.get());
            return new Basis(
                    positions.identity(),
                    known,
                    own.get().isBefore(end)
                            ? new Gap(shard, own, progress, List.of(own.get()), isStopping).fill()
                            : List.of(end));
        }
        Optional<FirstCommit> noted = known.or(() -> noted(shard));
        List<Mark> ancestors = completeParents(shard, noted, isStopping);
        FirstCommit first = noted.orElseGet(() -> {
            if (isLineageBroken) {
                expiredEnds.run();
            }
            boolean isNewTable = same.isEmpty() && ancestors.isEmpty();
            FirstCommit next = new FirstCommit(isNewTable ? progress : Optional.empty(), ancestors);
            notes.write(noteOf(shard), next.text());
            return next;
        });
        Optional<Mark> from = ancestors.isEmpty() ? first.origin() : beginning(shard);
        boolean isOwed = progress.filter(end -> from.map(it -> it.isBefore(end)).orElse(true))
                .isPresent();
        return new Basis(
                positions.identity(),
                Optional.of(first),
                isOwed ? new Gap(shard, from, progress, ancestors, isStopping).fill() : ancestors);
    }

    /** Stalls because the table has lost commits of {@code retry-errors}, until the user accepts that. */
    void requireRetries() {
        retries.run();
    }

    private void compareRetries() {
        RetryCommits commits = new RetryCommits(parts.store(), parts.target(), source.stream());
        if (!commits.areIn(positions)) {
            commits.require(positions, () -> table.apply(Set.of()));
        }
    }

    private Optional<FirstCommit> noted(int shard) {
        return notes.read(noteOf(shard)).map(text -> FirstCommit.parse(shard, text));
    }

    private String noteOf(int shard) {
        return "-" + Notes.hash(positions.identity()) + "-" + shard;
    }

    private List<Mark> completeParents(int shard, Optional<FirstCommit> first, BooleanSupplier isStopping) {
        List<Mark> marks = parents(shard).stream()
                .flatMap(parent -> completeClosed(parent, isStopping).stream())
                .distinct()
                .toList();
        first.stream()
                .flatMap(it -> it.ancestors().stream())
                .filter(end -> !marks.contains(end))
                .forEach(this::requireReached);
        return marks;
    }

    /** Checks every expired shard, because any of them may be an ancestor. */
    private void requireExpiredEnds() {
        if (ends.hasAny()) {
            IntStream.range(0, shards.keySet().stream().reduce(0, Math::max))
                    .filter(shard -> !shards.containsKey(shard))
                    .forEach(this::requireEnd);
        }
    }

    /** Checks the last commit of a finished shard, unless it has gone to another table. */
    private void requireEnd(int shard) {
        ends.of(shard)
                .filter(end -> !positions.reach(List.of(end)))
                .filter(end -> noted(shard)
                        .map(first -> first.origin().map(it -> it.isBefore(end)).orElse(true))
                        .orElseGet(() -> positions.of(shard).isPresent()))
                .ifPresent(this::requireReached);
    }

    /** Checks the end of a finished shard, of which the table has all that the stream has. */
    private void requireReached(Mark end) {
        if (settled.contains(end)) {
            return;
        }
        Positions now = table.apply(Set.of(end.shard()));
        Optional<Mark> reached = now.of(end.shard());
        if (reached.map(it -> it.isBefore(end)).orElseGet(() -> !now.dropped().contains(end.shard()))) {
            if (reached.isEmpty()) {
                noted(end.shard()).ifPresent(first -> first.ancestors().forEach(this::requireReached));
            }
            long from = reached.map(it -> it.sequence().offset() + 1).orElse(0L);
            requireConsent(
                    new ShardId(end.shard()).toString(),
                    from,
                    Math.max(1, end.sequence().offset() + 1 - from));
        }
        settled.add(end);
    }

    /** Stalls because lost records have left the stream, until the user accepts that. */
    private void requireConsent(String shardId, long from, long missed) {
        String loss = "the table has lost commits, and up to " + missed + " of their records, from offset " + from
                + " of " + shardId + ", are no longer in the stream";
        new LossConsent(parts.store(), parts.target(), source.stream()).require(shardId + "-" + from, loss);
        LOG.warn("Delivery {} goes on although {}", SafeText.of(parts.target().name()), loss);
        parts.series().expired(missed);
    }

    /** Returns the positions that show that the table has all of a finished shard, or none if it has gone to another table. */
    private List<Mark> completeClosed(int shard, BooleanSupplier isStopping) {
        List<Mark> marks = closed.get(shard);
        if (marks == null) {
            Optional<Mark> own = positions.of(shard);
            Optional<FirstCommit> first = own.isPresent() ? Optional.empty() : noted(shard);
            marks = own.map(List::of).orElseGet(() -> completeParents(shard, first, isStopping));
            if ((!marks.isEmpty() || first.isPresent()) && shards.containsKey(shard)) {
                Optional<Mark> from =
                        marks.isEmpty() ? first.flatMap(FirstCommit::origin) : own.or(() -> beginning(shard));
                marks = new Gap(shard, from, Optional.empty(), marks, isStopping).fill();
            }
            requireEnd(shard);
            isLineageBroken |= own.isEmpty() && first.isEmpty() && !shards.containsKey(shard);
            closed.put(shard, marks);
        }
        return marks;
    }

    private Optional<Mark> beginning(int shard) {
        return Optional.ofNullable(shards.get(shard))
                .map(it -> new Mark(SequenceNumber.parse(it.startingSequenceNumber()), -1));
    }

    /** The records of a shard that the table may lack. */
    private final class Gap {
        private final String shardId;
        private final Optional<Mark> after;
        private final Optional<Mark> until;
        private final BooleanSupplier isStopping;
        private final List<ConsumerRecord> records = new ArrayList<>();
        private List<Mark> required;
        private long bytes;
        private long missed;
        private long sent;

        /**
         * @param after empty for the start of the delivery
         * @param until empty for the end of the shard
         */
        Gap(int shard, Optional<Mark> after, Optional<Mark> until, List<Mark> required, BooleanSupplier isStopping) {
            this.shardId = new ShardId(shard).toString();
            this.after = after;
            this.until = until;
            this.required = required;
            this.isStopping = isStopping;
            // The table has the record at which reading begins, unless it has only a part of an aggregated one.
            missed = after.filter(it -> it.sub() >= 0).isPresent() ? -1 : 0;
        }

        /** Sends the records, and returns the positions that the table then has. */
        List<Mark> fill() {
            try (ShardSetReader reader = source.readers().get()) {
                after.ifPresentOrElse(
                        it -> reader.add(shardId, it.sequence().offset()), () -> reader.add(shardId, source.start()));
                ShardEvent event;
                do {
                    event = next(reader);
                    missed += event.missedRecords();
                    event.records().forEach(this::add);
                } while (!isLast(event));
            }
            // The offsets at the end of a finished shard may have had no records, or ones that the delivery gave up.
            // Its last commit is among the notes.
            if (until.isPresent() && !offset(until).equals(offset(after))) {
                requireNoneMissed(until.get());
            }
            send();
            if (sent > 0) {
                LOG.warn(
                        "Delivery {} has sent {} records of {}/{} again, because its table had lost them",
                        SafeText.of(parts.target().name()),
                        sent,
                        source.stream(),
                        shardId);
            }
            return required;
        }

        private static Optional<Long> offset(Optional<Mark> mark) {
            return mark.map(it -> it.sequence().offset());
        }

        private boolean isLast(ShardEvent event) {
            return event.status() != ShardEvent.Status.BEHIND
                    || offset(until).filter(it -> it < event.nextOffset()).isPresent();
        }

        private ShardEvent next(ShardSetReader reader) {
            try {
                while (!isStopping.getAsBoolean()) {
                    Optional<ShardEvent> event = reader.poll();
                    if (event.isPresent()) {
                        return event.get();
                    }
                    reader.available().get(MAX_SILENCE_SECONDS, TimeUnit.SECONDS);
                }
            } catch (ExecutionException | TimeoutException e) {
                throw new TableException(shardId + " cannot be read, so the table cannot be compared with it", e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            throw new TableException("the delivery is stopping");
        }

        private void add(ReadRecord read) {
            Mark mark = new Mark(read.sequenceNumber(), (int) read.subSequenceNumber());
            if (after.filter(it -> !it.isBefore(mark)).isPresent()) {
                missed = 0;
                return;
            }
            if (until.filter(it -> it.isBefore(mark)).isPresent()) {
                return;
            }
            requireNoneMissed(mark);
            records.add(new ConsumerRecord(
                    source.stream(),
                    shardId,
                    mark.sequence(),
                    mark.sub(),
                    read.partitionKey(),
                    Optional.ofNullable(read.explicitHashKey()),
                    read.data(),
                    read.arrivalMillis(),
                    read.details()));
            bytes += read.data().length;
            if (bytes >= parts.target().route().size() || records.size() >= MAX_RECORDS) {
                send();
            }
        }

        private void send() {
            if (!records.isEmpty()) {
                sender.accept(required, List.copyOf(records));
                required = List.of(Mark.of(records.getLast()));
                sent += records.size();
                records.clear();
                bytes = 0;
            }
        }

        private void requireNoneMissed(Mark next) {
            if (missed <= 0) {
                return;
            }
            send();
            long from = required.stream()
                    .filter(it -> it.shard() == next.shard())
                    .map(it -> it.sequence().offset() + 1)
                    .findFirst()
                    .orElse(0L);
            requireConsent(shardId, from, missed);
            missed = 0;
        }
    }
}
