package io.millrace.node.queue.leader;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.StoredRecord;
import io.millrace.node.queuestate.StoredMessage;
import io.millrace.proto.storage.v1.MessageRow;
import io.millrace.proto.storage.v1.QueueEnvelope;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the records of messages. A record that cannot be read holds up only its own group. Thread-safe. */
final class Bodies {

    private static final Comparator<StoredMessage> BY_PLACE = Comparator.<StoredMessage>comparingLong(
                    message -> message.row().getShardUid())
            .thenComparingLong(message -> message.row().getOffset());

    /**
     * The first messages are read however long that takes. They have waited longest, so no group or shard starves. The ten
     * messages of an SQS receive also arrive together.
     */
    private static final int ALWAYS_READ = 10;

    private final QueueHost host;
    private final Problems problems;

    Bodies(QueueHost host, Problems problems) {
        this.host = host;
        this.problems = problems;
    }

    /** The future never fails. */
    CompletableFuture<Loaded> load(List<StoredMessage> messages) {
        return load(messages, () -> false);
    }

    /**
     * Leaves the remaining messages unread once the time is up. The future never fails.
     *
     * @param overdue tells whether the time is up
     */
    CompletableFuture<Loaded> load(List<StoredMessage> messages, BooleanSupplier overdue) {
        Reading reading = new Reading(messages, overdue);
        reading.next();
        return reading.done;
    }

    /** A message with its content. The ID and the time of sending are always set. */
    record Message(StoredMessage stored, QueueEnvelope envelope) {}

    /**
     * The outcome of reading.
     *
     * @param messages those that can be delivered, in the order given
     * @param gone those whose records have expired or were skipped
     * @param unreadable those that cannot be read now, and their successors in their groups
     * @param unread those for which there was no time, and their successors in their groups. Groups that got nothing
     *     come first, so that they are the first in the next take.
     * @param failure why messages cannot be read, or null
     */
    record Loaded(
            List<Message> messages,
            List<StoredMessage> gone,
            List<StoredMessage> unreadable,
            List<StoredMessage> unread,
            @Nullable Throwable failure) {

        static final Loaded NOTHING = new Loaded(List.of(), List.of(), List.of(), List.of(), null);
    }

    /**
     * Reads the first messages, and then the others. Each part is read in the order of shards and offsets, so that it reads each
     * block once. One thread at a time.
     */
    private final class Reading {

        private final CompletableFuture<Loaded> done = new CompletableFuture<>();
        private final boolean standalone = host.definition().standalone();
        private final List<StoredMessage> messages;
        private final List<StoredMessage> sorted;
        private final Map<Long, QueueEnvelope> found = new HashMap<>();
        private final List<StoredMessage> gone = new ArrayList<>();
        private final BooleanSupplier overdue;
        private final int front;
        private int position;
        private @Nullable Throwable failure;

        Reading(List<StoredMessage> messages, BooleanSupplier overdue) {
            this.messages = messages;
            this.overdue = overdue;
            front = Math.min(ALWAYS_READ, messages.size());
            sorted = Stream.concat(
                            messages.stream().limit(front).sorted(BY_PLACE),
                            messages.stream().skip(front).sorted(BY_PLACE))
                    .toList();
        }

        /** Local reads complete at once. They continue in this loop, because a thousand nested calls would fill the stack. */
        void next() {
            while (position < sorted.size() && (position < front || !overdue.getAsBoolean())) {
                MessageRow row = sorted.get(position).row();
                CompletableFuture<?> read = host.read(row.getShardUid(), row.getOffset(), consecutive())
                        .thenAccept(this::use)
                        .exceptionally(failed -> {
                            failure = failed;
                            position++;
                            return null;
                        });
                if (!read.isDone()) {
                    var unused = read.thenRun(this::next);
                    return;
                }
            }
            done.complete(result());
        }

        /** Returns the end of the sorted part that has the current position. */
        private int endOfPart() {
            return position < front ? front : sorted.size();
        }

        private int consecutive() {
            MessageRow first = sorted.get(position).row();
            int count = 1;
            while (position + count < endOfPart()
                    && sorted.get(position + count).row().getShardUid() == first.getShardUid()
                    && sorted.get(position + count).row().getOffset() == first.getOffset() + count) {
                count++;
            }
            return count;
        }

        private void use(List<QueueHost.Records> blocks) {
            long shardUid = sorted.get(position).row().getShardUid();
            // The next part may begin at a lower offset, whose messages would look as if they had expired.
            int end = endOfPart();
            if (blocks.isEmpty()) {
                gone.add(sorted.get(position++));
            }
            for (QueueHost.Records block : blocks) {
                while (position < end
                        && sorted.get(position).row().getShardUid() == shardUid
                        && sorted.get(position).row().getOffset() < block.endOffset()) {
                    StoredMessage message = sorted.get(position);
                    long index = message.row().getOffset() - block.baseOffset();
                    if (index < 0 || block.records().isEmpty()) {
                        gone.add(message);
                    } else {
                        found.put(
                                message.sequence(),
                                envelope(message.row(), block.records().get((int) index)));
                    }
                    position++;
                }
            }
        }

        private QueueEnvelope envelope(MessageRow row, StoredRecord record) {
            QueueEnvelope.Builder envelope = standalone ? QueueEnvelope.newBuilder() : StreamMessages.envelope(record);
            if (standalone) {
                try {
                    envelope.mergeFrom(UnsafeByteOperations.unsafeWrap(record.data()));
                } catch (InvalidProtocolBufferException e) {
                    throw new MillraceException(
                            ErrorCode.CORRUPT, "record " + row.getOffset() + " is not a message", e);
                }
            }
            if (envelope.getMessageId().isEmpty()) {
                envelope.setMessageId(MessageIds.of(row.getShardUid(), row.getOffset(), row.getArrivalMillis()))
                        .setSentMillis(row.getArrivalMillis());
            }
            return envelope.build();
        }

        private Loaded result() {
            List<Message> loaded = new ArrayList<>(found.size());
            List<StoredMessage> unreadable = new ArrayList<>();
            List<StoredMessage> unread = new ArrayList<>();
            Set<Long> notReached = new HashSet<>();
            sorted.subList(position, sorted.size()).forEach(message -> notReached.add(message.sequence()));
            // A group ends at its first missing message, and its successors share that message's fate.
            Map<Long, List<StoredMessage>> brokenGroups = new HashMap<>();
            for (StoredMessage message : messages) {
                QueueEnvelope envelope = found.get(message.sequence());
                long group = message.row().getGroup();
                if (envelope != null && !brokenGroups.containsKey(group)) {
                    loaded.add(new Message(message, envelope));
                } else if (!gone.contains(message)) {
                    List<StoredMessage> missing = brokenGroups.getOrDefault(
                            group, notReached.contains(message.sequence()) ? unread : unreadable);
                    missing.add(message);
                    if (group != 0) {
                        brokenGroups.put(group, missing);
                    }
                }
            }
            Set<Long> served = new HashSet<>();
            loaded.forEach(message -> served.add(message.stored().row().getGroup()));
            // Messages without a group are independent, so delivering one does not serve the others.
            served.remove(0L);
            unread.sort(Comparator.comparing(
                    message -> served.contains(message.row().getGroup())));
            if (failure != null) {
                problems.report(Problems.Work.READING_BODIES, "A message cannot be read", failure);
            } else if (!messages.isEmpty()) {
                problems.clear(Problems.Work.READING_BODIES);
            }
            return new Loaded(loaded, gone, unreadable, unread, failure);
        }
    }
}
