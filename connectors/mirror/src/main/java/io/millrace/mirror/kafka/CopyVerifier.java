package io.millrace.mirror.kafka;

import io.millrace.common.batch.BatchRecord;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.mirror.UnmatchedKeys;
import io.millrace.mirror.migration.MigrationException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;

/** Compares a second reading of a Kafka partition with its copy, one range after another. One thread at a time. */
final class CopyVerifier {
    private final UnmatchedKeys unmatched;
    private long position;

    /** Whether Kafka's end was read after the last unmatched record was found, so that it covers that record's successor. */
    private boolean endIsCurrent;

    CopyVerifier(Semaphore room) {
        unmatched = new UnmatchedKeys(room);
    }

    /** Returns the offset at which the comparison continues. */
    long position() {
        return position;
    }

    /** Returns the offset before which nothing is in doubt. */
    long verified() {
        return unmatched.first().orElse(position);
    }

    void restartAt(long offset) {
        unmatched.clear();
        position = offset;
    }

    void trimmed(long first) {
        unmatched.forgetBelow(first);
        position = Math.max(position, first);
    }

    void endWasRead() {
        endIsCurrent = true;
    }

    /**
     * Compares what Kafka has from the position on, as far as the copy reaches.
     *
     * @param skipsLarge whether records that are too large may be missing
     * @throws MigrationException if they differ
     */
    void compare(Fetched source, ShardChain copy, boolean compacted, boolean skipsLarge) {
        long to = Math.min(source.end(), copy.end());
        Deque<Fetched.Entry> originals = source.entries().stream()
                .filter(entry -> entry.offset() < to && !(skipsLarge && entry.isTooLarge()))
                .collect(Collectors.toCollection(ArrayDeque::new));
        try {
            copy.read(position, to, stored -> {
                while (!originals.isEmpty() && originals.element().offset() < stored.offset()) {
                    onlyInKafka(originals.remove(), copy, compacted);
                }
                ByteBuffer key = stored.record().key();
                if (key != null) {
                    unmatched.supersede(key);
                }
                if (!originals.isEmpty() && originals.element().offset() == stored.offset()) {
                    if (!areEqual(originals.remove().record(), stored.record())) {
                        throw differs(stored, copy, "differs from its copy");
                    }
                } else if (!compacted) {
                    throw differs(stored, copy, "exists only in the copy");
                } else if (key != null && stored.record().value() != null) {
                    note(key, stored, copy);
                }
            });
            originals.forEach(original -> onlyInKafka(original, copy, compacted));
        } catch (RuntimeException e) {
            restartAt(Math.min(position, verified()));
            throw e;
        }
        position = to;
    }

    /** Throws if the comparison has reached Kafka's end, and compaction does not explain all differences. */
    void conclude(long sourceEnd, ShardChain copy) {
        if (endIsCurrent && position >= sourceEnd && unmatched.size() > 0) {
            throw new MigrationException("The copy of " + copy + " has missed the tombstones or latest values of "
                    + unmatched.size()
                    + " of its keys, such as that of the record at offset " + verified()
                    + ". Write them to Kafka again, and run this command again. " + MirrorStreams.KEEP_THE_COPY);
        }
    }

    /** Kafka's replicas compact on their own, so a second reading may have records that the first one lacked. */
    private void onlyInKafka(Fetched.Entry original, ShardChain copy, boolean compacted) {
        ByteBuffer key = original.record().key();
        if (!compacted || key == null) {
            throw differs(original, copy, "is missing in the copy");
        }
        note(key, original, copy);
    }

    private void note(ByteBuffer key, Fetched.Entry entry, ShardChain copy) {
        endIsCurrent = false;
        if (!unmatched.add(key, entry.offset())) {
            throw new MigrationException("The compacted keys of " + copy
                    + " do not fit in memory. Run the command with a larger heap, or with fewer topics.");
        }
    }

    private static boolean areEqual(BatchRecord original, BatchRecord copy) {
        return Objects.equals(original.key(), copy.key())
                && Objects.equals(original.value(), copy.value())
                && original.headers().encoded().equals(copy.headers().encoded())
                && original.timestampMillis() == copy.timestampMillis();
    }

    private static MigrationException differs(Fetched.Entry entry, ShardChain copy, String how) {
        return new MigrationException("The record at offset " + entry.offset() + " of " + copy + " " + how + ". "
                + MirrorStreams.KEEP_THE_COPY);
    }
}
