package io.millrace.node.queuestate;

import static io.millrace.proto.storage.v1.MessageState.MESSAGE_BLOCKED;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_DEAD;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_READY;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_RETRY;

import io.millrace.node.queuestate.MessageTable.Message;
import io.millrace.proto.storage.v1.MessageState;
import io.millrace.proto.storage.v1.TakeStep;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Chooses and hides the messages of one take.
 *
 * <p>The messages of a group are scattered over the stream, with those of all other groups between them. A thousand messages
 * of one group may therefore lie in a thousand blocks, each of which must be read. If the groups take turns, the same number
 * of messages comes from the few oldest blocks.
 */
final class Taking {

    private final MessageTable messages;
    private final MessageFlow flow;
    private final TakeStep step;
    private final long now;
    private final int wanted;
    private final int perTurn;

    /** The messages taken, in one list for each group or message without a group. */
    private final List<List<Message>> runs = new ArrayList<>();

    /** The runs whose groups may have more to give in another turn. */
    private final Deque<List<Message>> unfinished = new ArrayDeque<>();

    private int taken;
    private long bytes;
    private int died;
    private int passed;

    /** @param wanted at most the number that the step asks for */
    Taking(MessageTable messages, MessageFlow flow, TakeStep step, long now, int wanted) {
        this.messages = messages;
        this.flow = flow;
        this.step = step;
        this.now = now;
        this.wanted = wanted;
        perTurn = step.getMessagesPerTurn() == 0 ? Integer.MAX_VALUE : step.getMessagesPerTurn();
    }

    StepResult.Taken run() {
        while (hasRoom() && passed < QueueState.STEP_BUDGET) {
            List<Long> candidates = candidates();
            if (candidates.isEmpty()) {
                break;
            }
            for (long sequence : candidates) {
                if (hasRoom()) {
                    consider(messages.get(sequence));
                }
            }
        }
        while (hasRoom() && !unfinished.isEmpty()) {
            takeSuccessors(unfinished.removeFirst(), perTurn);
        }
        return new StepResult.Taken(
                runs.stream().flatMap(List::stream).map(Message::snapshot).toList(), died, false);
    }

    private List<Long> candidates() {
        MessageState state = step.getDeadLetters()
                ? MESSAGE_DEAD
                : messages.count(MESSAGE_RETRY) > 0 ? MESSAGE_RETRY : MESSAGE_READY;
        return messages.first(state, Long.MAX_VALUE, wanted - taken);
    }

    private void consider(Message message) {
        if (isExpired(message)) {
            flow.delete(message);
            passed++;
        } else if (isExhausted(message)) {
            flow.kill(message, step.getKeepGroups());
            passed++;
            died++;
        } else {
            boolean alone = step.getRetryAlone() && message.row.getReceiveCount() > 0;
            List<Message> run = new ArrayList<>();
            runs.add(run);
            take(message, run);
            if (!alone) {
                takeSuccessors(run, perTurn - 1);
            }
        }
    }

    private void takeSuccessors(List<Message> run, int limit) {
        Message last = run.get(run.size() - 1);
        for (int left = limit; hasRoom() && last.row.getNext() != 0; left--) {
            if (left == 0) {
                unfinished.addLast(run);
                return;
            }
            last = messages.get(last.row.getNext());
            if (last.state() != MESSAGE_BLOCKED || isExpired(last) || isExhausted(last)) {
                return;
            }
            take(last, run);
        }
    }

    private void take(Message message, List<Message> run) {
        flow.hide(message, now + step.getHideMillis());
        message.row.setReceipt(Math.max(now, message.row.getReceipt() + 1)).setChanged(false);
        if (!step.getUncounted()) {
            message.row.setReceiveCount(message.row.getReceiveCount() + 1);
            if (message.row.getFirstReceiveMillis() == 0) {
                message.row.setFirstReceiveMillis(now);
            }
        }
        bytes += message.row.getSize();
        taken++;
        run.add(message);
    }

    private boolean hasRoom() {
        return taken < wanted && bytes < step.getMaxBytes();
    }

    private boolean isExpired(Message message) {
        return message.row.getArrivalMillis() < step.getExpiredBeforeMillis();
    }

    private boolean isExhausted(Message message) {
        return !step.getDeadLetters()
                && step.getMaxReceiveCount() > 0
                && message.row.getReceiveCount() >= step.getMaxReceiveCount();
    }
}
