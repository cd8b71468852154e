package io.millrace.node.queuestate;

import static io.millrace.proto.storage.v1.MessageState.MESSAGE_BLOCKED;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_DEAD;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_DEAD_HIDDEN;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_DELAYED;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_HIDDEN;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_READY;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_RETRY;

import io.millrace.node.queuestate.MessageTable.Message;
import io.millrace.proto.storage.v1.MessageGroupRow;
import io.millrace.proto.storage.v1.MessageRow;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The transitions of a message between its states, including their effects on its group.
 *
 * <p>The messages of a group, except dead letters, form a linked list. Only the head of the list can be available, and only
 * while no message of the group is hidden. The others are blocked and appear in no index, so a group of any length costs other
 * groups nothing.
 */
final class MessageFlow {

    private final RowBuffer rows;
    private final byte[] prefix;
    private final MessageTable messages;
    private Map<Long, MessageGroupRow.Builder> edited = new HashMap<>();

    MessageFlow(RowBuffer rows, QueueKeys keys, MessageTable messages) {
        this.rows = rows;
        this.messages = messages;
        prefix = keys.groups();
    }

    /**
     * Adds a message at the end of its group.
     *
     * @param delayedUntil the end of its delay, or 0 for none
     */
    Message add(MessageRow.Builder row, long delayedUntil) {
        Message message = messages.add(row);
        link(message);
        if (delayedUntil > 0) {
            messages.move(message, MESSAGE_DELAYED, delayedUntil);
        } else {
            offer(message);
        }
        return message;
    }

    /** Returns a deleted message as a dead letter if it was one, and otherwise to the start of its group. */
    void addAgain(StoredMessage deleted) {
        Message message = messages.addAgain(
                deleted.sequence(), deleted.row().toBuilder().setPrevious(0).setNext(0));
        if (MessageTable.isDead(deleted.row().getState())) {
            messages.move(message, MESSAGE_DEAD, 0);
            addDeadLetters(message, 1);
            return;
        }
        if (message.row.getGroup() != 0) {
            MessageGroupRow.Builder group = group(message);
            if (group.getHead() == 0) {
                group.setTail(message.sequence);
            } else {
                Message head = messages.get(group.getHead());
                head.row.setPrevious(message.sequence);
                if (head.state() == MESSAGE_READY || head.state() == MESSAGE_RETRY) {
                    block(head);
                }
            }
            message.row.setNext(group.getHead());
            group.setHead(message.sequence);
        }
        offer(message);
    }

    /** Returns whether a group has messages, or dead letters that keep it. */
    boolean hasGroup(long hash) {
        MessageGroupRow.Builder group = edited.get(hash);
        return group == null ? rows.get(QueueKeys.key(prefix, hash)) != null : exists(group);
    }

    private static boolean exists(MessageGroupRow.Builder group) {
        return group.getHead() != 0 || group.getDeadLetters() > 0;
    }

    /** Returns the hashes of the groups after one, in unsigned order, as of the last flush. */
    List<Long> groupsAfter(long hash, int limit) {
        return rows.scan(QueueKeys.after(QueueKeys.key(prefix, hash)), QueueKeys.end(prefix), limit).stream()
                .map(row -> QueueKeys.lastNumber(row.key()))
                .toList();
    }

    /** Hides a message, or changes how long it stays hidden. */
    void hide(Message message, long until) {
        if (MessageTable.isDead(message.state())) {
            messages.move(message, MESSAGE_DEAD_HIDDEN, until);
            return;
        }
        if (message.state() != MESSAGE_HIDDEN) {
            addHeld(message, 1);
        }
        messages.move(message, MESSAGE_HIDDEN, until);
    }

    /** Ends the delay or the visibility timeout of a message. */
    void release(Message message) {
        if (MessageTable.isDead(message.state())) {
            messages.move(message, MESSAGE_DEAD, 0);
            return;
        }
        block(message);
        offer(message);
    }

    /**
     * Makes a message a dead letter, which no longer holds up its group. Its receipt becomes stale.
     *
     * @param keepsGroup whether later messages of the group get its hash, even if encryption has started or stopped
     */
    void kill(Message message, boolean keepsGroup) {
        unlink(message);
        message.row.setKeepsGroup(keepsGroup && message.row.getGroup() != 0);
        addDeadLetters(message, 1);
        message.row.setReceipt(message.row.getReceipt() + 1);
        messages.move(message, MESSAGE_DEAD, 0);
    }

    /** Returns a dead letter to the end of its group. Its receipt becomes stale. */
    void restore(Message message) {
        addDeadLetters(message, -1);
        message.row.setKeepsGroup(false).setReceiveCount(0).setReceipt(message.row.getReceipt() + 1);
        messages.move(message, MESSAGE_BLOCKED, 0);
        link(message);
        offer(message);
    }

    void delete(Message message) {
        if (!MessageTable.isDead(message.state())) {
            unlink(message);
        }
        addDeadLetters(message, -1);
        messages.remove(message);
    }

    void flush() {
        if (edited.isEmpty()) {
            return;
        }
        edited.forEach((hash, group) -> {
            if (!exists(group)) {
                rows.delete(QueueKeys.key(prefix, hash));
            } else {
                rows.put(QueueKeys.key(prefix, hash), group.build().toByteArray());
            }
        });
        edited = new HashMap<>();
    }

    private void block(Message message) {
        if (message.state() == MESSAGE_HIDDEN) {
            addHeld(message, -1);
        }
        messages.move(message, MESSAGE_BLOCKED, 0);
    }

    /** Makes a blocked message available, or the head of its group if it has one. */
    private void offer(Message message) {
        if (message.row.getGroup() == 0) {
            makeAvailable(message);
        } else {
            offerHead(group(message));
        }
    }

    private void offerHead(MessageGroupRow.Builder group) {
        if (group.getHeld() == 0 && group.getHead() != 0) {
            Message head = messages.get(group.getHead());
            if (head.state() == MESSAGE_BLOCKED) {
                makeAvailable(head);
            }
        }
    }

    private void makeAvailable(Message message) {
        messages.append(message, message.row.getReceipt() == 0 ? MESSAGE_READY : MESSAGE_RETRY);
    }

    private void addHeld(Message message, int by) {
        if (message.row.getGroup() != 0) {
            MessageGroupRow.Builder group = group(message);
            group.setHeld(group.getHeld() + by);
        }
    }

    private void addDeadLetters(Message message, int by) {
        if (message.row.getKeepsGroup()) {
            MessageGroupRow.Builder group = group(message);
            group.setDeadLetters(group.getDeadLetters() + by);
        }
    }

    private void link(Message message) {
        if (message.row.getGroup() == 0) {
            return;
        }
        MessageGroupRow.Builder group = group(message);
        message.row.setPrevious(group.getTail());
        if (group.getTail() == 0) {
            group.setHead(message.sequence);
        } else {
            messages.get(group.getTail()).row.setNext(message.sequence);
        }
        group.setTail(message.sequence);
    }

    private void unlink(Message message) {
        if (message.row.getGroup() == 0) {
            return;
        }
        block(message);
        MessageGroupRow.Builder group = group(message);
        long previous = message.row.getPrevious();
        long next = message.row.getNext();
        message.row.setPrevious(0).setNext(0);
        if (previous == 0) {
            group.setHead(next);
        } else {
            messages.get(previous).row.setNext(next);
        }
        if (next == 0) {
            group.setTail(previous);
        } else {
            messages.get(next).row.setPrevious(previous);
        }
        offerHead(group);
    }

    private MessageGroupRow.Builder group(Message message) {
        return edited.computeIfAbsent(message.row.getGroup(), hash -> {
            byte[] row = rows.get(QueueKeys.key(prefix, hash));
            return row == null
                    ? MessageGroupRow.newBuilder()
                    : QueueKeys.parse(MessageGroupRow.parser(), row).toBuilder();
        });
    }
}
