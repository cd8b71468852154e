package io.millrace.node.queuestate;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.proto.storage.v1.Append;
import io.millrace.proto.storage.v1.QueueRow;
import io.millrace.proto.storage.v1.QueueStep;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** The queues of one replica group. A queue's state is created by its first step. */
public final class QueueStates {

    /** From {@link FeatureLevels#EARLIER_RECEIPTS}, a deletion may have this receipt, which no receive gives out. */
    public static final long ANY_RECEIPT = 0;

    private static final int PAGE = 1000;

    private final RowBuffer rows;
    private final Map<Long, QueueState> queues = new HashMap<>();

    /** Loads the queues that the rows hold. */
    public QueueStates(Rows stored) {
        rows = new RowBuffer(stored);
        for (Rows.Row row : rows.scan(QueueKeys.COUNTERS, QueueKeys.end(QueueKeys.COUNTERS), Integer.MAX_VALUE)) {
            long uid = QueueKeys.lastNumber(row.key());
            queues.put(uid, new QueueState(rows, uid, QueueKeys.parse(QueueRow.parser(), row.value())));
        }
    }

    /** Applies a step of an entry. From {@link FeatureLevels#TIME_JUMPS}, memos last equally long whether or not the time jumps. */
    public StepResult apply(QueueStep step, Append entry, int featureLevel, IntFunction<@Nullable SentBlock> blocks) {
        long probationMillis = featureLevel >= FeatureLevels.LASTING_MOVES ? entry.getProbationMillis() : 0;
        boolean marksDeadLetters = featureLevel >= FeatureLevels.HELD_QUEUES;
        return apply(step, entry.getArrivalMillis(), probationMillis, marksDeadLetters, blocks, queue -> {
            if (featureLevel >= FeatureLevels.TIME_JUMPS) {
                queue.noteTime(entry);
            }
        });
    }

    /**
     * Applies a step without regard to jumps of the time.
     *
     * @param now the time of its log entry
     * @param blocks returns where the entry's block at a position was stored, or null if it was not
     */
    public StepResult apply(QueueStep step, long now, IntFunction<@Nullable SentBlock> blocks) {
        return apply(step, now, 0, true, blocks, queue -> {});
    }

    private StepResult apply(
            QueueStep step,
            long now,
            long probationMillis,
            boolean marksDeadLetters,
            IntFunction<@Nullable SentBlock> blocks,
            Consumer<QueueState> prepare) {
        if (step.hasDrop()) {
            QueueState dropped = queues.remove(step.getQueueUid());
            if (dropped != null) {
                dropped.drop();
            }
            return new StepResult.Done(0);
        }
        SentBlock block = step.hasSend() ? blocks.apply(step.getSend().getBlock()) : null;
        if (step.hasSend() && block == null) {
            return new StepResult.Refused(
                    ErrorCode.UNAVAILABLE, "The queue's shard did not accept the messages. Try again.");
        }
        QueueState queue = queue(step.getQueueUid());
        prepare.accept(queue);
        return block == null
                ? queue.apply(step, now, probationMillis, marksDeadLetters)
                : queue.send(step.getSend(), block, now, marksDeadLetters);
    }

    /** Hands over the changes of the steps since the last call. They must be stored before any other method is called. */
    public void drainTo(Rows.Writer writer) {
        rows.drainTo(writer);
    }

    /** Returns the view of a queue, which is empty if the queue has had no step. */
    public QueueView view(long uid) {
        QueueState queue = queues.get(uid);
        return (queue == null
                        ? new QueueState(new RowBuffer(NoRows.INSTANCE), uid, QueueRow.getDefaultInstance())
                        : queue)
                .view();
    }

    public Set<Long> uids() {
        return Set.copyOf(queues.keySet());
    }

    /**
     * Makes the queues of a backup agree with its shards, which were copied at other moments. Otherwise a queue would skip the
     * new records that get the offsets of those that the backup lacks.
     *
     * @param shardEnds the offset of the next record of every shard in the backup
     */
    public void cutTo(Map<Long, Long> shardEnds) {
        queues.values().forEach(queue -> queue.cutTo(shardEnds));
    }

    /** Makes a queue give out no sequence below {@code first}. */
    public void skipSequences(long uid, long first) {
        queue(uid).skipSequences(first);
    }

    /** Hashes the rows of all queues. It adds nothing if there are none. */
    public void digest(MessageDigest digest) {
        for (byte[] prefix : List.of(QueueKeys.COUNTERS, QueueKeys.TABLES)) {
            byte[] end = QueueKeys.end(prefix);
            List<Rows.Row> page = rows.scan(prefix, end, PAGE);
            while (!page.isEmpty()) {
                for (Rows.Row row : page) {
                    digest.update(ByteBuffer.allocate(8)
                            .putInt(row.key().length)
                            .putInt(row.value().length)
                            .array());
                    digest.update(row.key());
                    digest.update(row.value());
                }
                page = rows.scan(QueueKeys.after(page.get(page.size() - 1).key()), end, PAGE);
            }
        }
    }

    private QueueState queue(long uid) {
        return queues.computeIfAbsent(uid, it -> new QueueState(rows, uid, QueueRow.getDefaultInstance()));
    }

    /** Where the block of a send was stored. */
    public record SentBlock(long shardUid, long firstOffset, long arrivalMillis) {}
}
