package io.millrace.kafka.record;

import io.millrace.kafka.api.ByteBudget;
import io.millrace.kafka.api.RequestContext;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The share sessions of a port. A session is found by its caller, group and member on any connection, because franz-go fetches on
 * one connection and acknowledges on another. It ends with the connection that opened it. Thread-safe.
 */
final class ShareSessions {
    private final ByteBudget memory;

    /** Changed only while holding the lock of this object, like the sessions of the connections. */
    private final Map<Key, Opened> sessions = new ConcurrentHashMap<>();

    private final AtomicLong numbers = new AtomicLong();

    /** Members can see each other's IDs, so the caller keeps them out of each other's sessions. */
    private record Key(String principal, String group, String member) {
        static Key of(RequestContext context, ShareFetchRequestData request) {
            return new Key(context.caller().getPrincipal(), request.groupId(), request.memberId());
        }
    }

    private record Opened(ShareSession session, Opener opener) {}

    /** The sessions that end with one connection. */
    private final class Opener implements AutoCloseable {
        final Set<Key> keys = new HashSet<>();

        @Override
        public void close() {
            removeAll(this).forEach(ShareSession::abandon);
        }
    }

    ShareSessions(ByteBudget memory) {
        this.memory = memory;
    }

    /**
     * Returns the session that a request opens, continues or closes, or throws Kafka's exception. A member that opens its session
     * again on the same connection keeps its locks. Call this on the thread of the connection.
     */
    ShareSession accept(RequestContext context, ShareFetchRequestData request) {
        Key key = Key.of(context, request);
        ShareSession session = switch (request.shareSessionEpoch()) {
            case ShareSession.OPENING -> open(context, key);
            case ShareSession.CLOSING -> remove(key);
            default -> found(sessions.get(key));
        };
        session.advance(request.shareSessionEpoch());
        return session;
    }

    private synchronized ShareSession open(RequestContext context, Key key) {
        Opener opener = context.client().attachment(Opener.class, Opener::new);
        if (opener.keys.contains(key)) {
            return found(sessions.get(key));
        }
        // The member's former connection has probably broken, and this server has not noticed yet.
        if (sessions.containsKey(key)) {
            remove(key).abandon();
        }
        ShareSession session = create(context, key);
        opener.keys.add(key);
        sessions.put(key, new Opened(session, opener));
        return session;
    }

    private ShareSession create(RequestContext context, Key key) {
        long random = context.backend().environment().random("share-sessions").nextLong();
        String name =
                Long.toHexString(random) + "-" + context.client().acceptedMicros() + "-" + numbers.incrementAndGet();
        return new ShareSession(memory, context.asServer(), key.group(), name);
    }

    private synchronized ShareSession remove(Key key) {
        Opened removed = sessions.remove(key);
        if (removed != null) {
            removed.opener().keys.remove(key);
        }
        return found(removed);
    }

    private synchronized List<ShareSession> removeAll(Opener opener) {
        return List.copyOf(opener.keys).stream().map(this::remove).toList();
    }

    private static ShareSession found(@Nullable Opened opened) {
        if (opened == null) {
            throw Errors.SHARE_SESSION_NOT_FOUND.exception();
        }
        return opened.session();
    }
}
