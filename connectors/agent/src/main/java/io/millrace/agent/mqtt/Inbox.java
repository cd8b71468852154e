package io.millrace.agent.mqtt;

import io.millrace.agent.follow.Follower;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * The messages that have been received but not stored, in order. A full inbox blocks the connection's thread, which
 * leaves further messages with the broker. Thread-safe.
 */
final class Inbox {

    /** The client library must see acknowledgments long before the 65,535 packet identifiers are used up. */
    private static final int MAX_MESSAGES = 5_000;

    private final long maxMemoryBytes;
    private final Deque<Message> messages = new ArrayDeque<>();
    private long memoryBytes;
    private long payloadBytes;
    private boolean isClosed;

    /** @param maxMemoryBytes one more message is accepted as long as the inbox holds less than this */
    Inbox(long maxMemoryBytes) {
        this.maxMemoryBytes = maxMemoryBytes;
    }

    /**
     * Waits for room, and adds a message. A closed inbox ignores it, so the broker delivers it again later.
     *
     * @return whether it is now the only message
     */
    synchronized boolean add(Message message) {
        boolean wasInterrupted = false;
        while ((memoryBytes >= maxMemoryBytes || messages.size() >= MAX_MESSAGES) && !isClosed) {
            try {
                wait();
            } catch (InterruptedException e) {
                wasInterrupted = true; // skipping the message would break the order
            }
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
        if (isClosed) {
            return false;
        }
        messages.add(message);
        memoryBytes += message.memoryBytes();
        payloadBytes += message.payloadBytes();
        return messages.size() == 1;
    }

    /** Returns all messages without removing them. */
    synchronized List<Message> peek() {
        return List.copyOf(messages);
    }

    /** Removes the oldest messages. */
    synchronized void remove(int count) {
        for (int i = 0; i < count; i++) {
            Message message = messages.remove();
            memoryBytes -= message.memoryBytes();
            payloadBytes -= message.payloadBytes();
        }
        notifyAll();
    }

    synchronized boolean isEmpty() {
        return messages.isEmpty();
    }

    synchronized Follower.Lag lag(long nowNanos) {
        Message oldest = messages.peek();
        return new Follower.Lag(
                0, payloadBytes, oldest == null ? 0 : Math.max(0, nowNanos - oldest.receivedNanos()) / 1e9);
    }

    synchronized void close() {
        isClosed = true;
        notifyAll();
    }
}
