package io.millrace.node.queue.leader;

import com.google.protobuf.ByteString;
import io.millrace.common.env.TimeSource;
import io.millrace.common.hash.HmacSha256;
import io.millrace.proto.storage.v1.Arrival;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Hashes the group IDs and deduplication IDs of an ordered queue. While the queue is encrypted the hashes are keyed, so that
 * nobody can test guesses against its rows. After encryption has started or stopped, an arrival also names its former hash if
 * the state still knows that, so that order and deduplication hold across the change. Thread-safe.
 */
final class Hashes {

    private static final int PAGE = 256;

    private final QueueHost host;
    private final HashSecret secret;
    private final TimeSource time;
    private final Executor pool;

    private volatile boolean lackedSecret;

    /** No group up to this hash is keyed. That stays so while the secret is unavailable. Guarded by this. */
    private long plainThrough;

    /** The steps that are proposed but not applied. Guarded by this. */
    private int pendingKeyed;

    private int pendingPlain;

    Hashes(QueueHost host, HashSecret secret, TimeSource time, Executor pool) {
        this.host = host;
        this.secret = secret;
        this.time = time;
        this.pool = pool;
    }

    /** Calls a function that hashes arrivals and proposes them. Fails if the hashes need a data key that is unavailable. */
    <T> CompletableFuture<T> propose(Function<Hasher, CompletableFuture<T>> step) {
        QueueDefinition queue = host.definition();
        if (!queue.spec().getOrdered()) {
            return step.apply(new Hasher(queue, null, false, false));
        }
        boolean keyed = queue.stream().options().isEncrypted();
        if (!keyed && !hasSecret(queue)) {
            return run(queue, null, false, step);
        }
        return secret.get()
                .exceptionallyCompose(failure -> needsSecret(keyed)
                        .thenCompose(needed -> needed
                                ? CompletableFuture.failedFuture(failure)
                                : CompletableFuture.completedFuture(null)))
                .thenCompose(hmac -> run(queue, hmac, keyed, step));
    }

    /** The state is asked once even if the queue has no keys, because an earlier leader may have had newer metadata. */
    private boolean hasSecret(QueueDefinition queue) {
        if (lackedSecret && queue.stream().options().encryption().getKeysCount() == 0) {
            return false;
        }
        boolean exists = secret.exists();
        lackedSecret = !exists;
        return exists;
    }

    /** A queue that is no longer encrypted needs its secret only while it has groups or deduplication IDs from that time. */
    private CompletableFuture<Boolean> needsSecret(boolean keyed) {
        return keyed
                        || host.ask(view -> view.remembersKeyedIds(
                                time.wallMillis(), time.clusterTime().lastJump()))
                ? CompletableFuture.completedFuture(true)
                : hasKeyedGroup();
    }

    /** Each page is a task of its own, because a queue can have millions of groups. */
    private synchronized CompletableFuture<Boolean> hasKeyedGroup() {
        long after = plainThrough;
        List<Long> page = host.ask(view -> view.groupsAfter(after, PAGE));
        for (long group : page) {
            if ((group & 1) == 0) {
                return CompletableFuture.completedFuture(true);
            }
            plainThrough = group;
        }
        CompletableFuture<Boolean> notYet = CompletableFuture.completedFuture(false);
        return page.size() < PAGE ? notYet : notYet.thenComposeAsync(none -> hasKeyedGroup(), pool);
    }

    /** The lock keeps the steps in the order in which their hashes were chosen. */
    private synchronized <T> CompletableFuture<T> run(
            QueueDefinition queue,
            @Nullable HmacSha256 hmac,
            boolean keyed,
            Function<Hasher, CompletableFuture<T>> step) {
        CompletableFuture<T> applied =
                step.apply(new Hasher(queue, hmac, keyed, (keyed ? pendingPlain : pendingKeyed) > 0));
        count(keyed, 1);
        return applied.whenComplete((result, failure) -> count(keyed, -1));
    }

    private synchronized void count(boolean keyed, int by) {
        if (keyed) {
            pendingKeyed += by;
        } else {
            pendingPlain += by;
        }
    }

    /** Hashes the arrivals of one step. */
    final class Hasher {

        private final QueueDefinition queue;
        private final @Nullable HmacSha256 hmac;
        private final boolean keyed;
        private final boolean formerPending;

        /** @param formerPending whether steps with the other kind of hashes are about to be applied */
        private Hasher(QueueDefinition queue, @Nullable HmacSha256 hmac, boolean keyed, boolean formerPending) {
            this.queue = queue;
            this.hmac = hmac;
            this.keyed = keyed;
            this.formerPending = formerPending;
        }

        boolean isKeyed() {
            return keyed;
        }

        /** Does nothing if the queue is not ordered. Plain hashes of groups are odd, keyed ones are even, and none is 0. */
        void setGroup(Arrival.Builder arrival, ByteBuffer id) {
            if (!queue.spec().getOrdered()) {
                return;
            }
            ByteString hash = queue.hash('g', id);
            long plain = hash.asReadOnlyByteBuffer().getLong() | 1;
            if (hmac == null) {
                arrival.setGroup(plain);
                return;
            }
            long secretHash = (withKey(hmac, hash).asReadOnlyByteBuffer().getLong() & ~1L) | 2;
            long former = keyed ? plain : secretHash;
            arrival.setGroup(keyed ? secretHash : plain);
            if (formerPending || host.ask(view -> view.hasGroup(former))) {
                arrival.setFormerGroup(former);
            }
        }

        void setDeduplication(Arrival.Builder arrival, ByteBuffer scope, ByteBuffer id) {
            ByteString plain = queue.hash('d', scope, id);
            if (hmac == null) {
                arrival.setDeduplication(plain);
                return;
            }
            ByteString secretHash = withKey(hmac, plain);
            ByteString former = keyed ? plain : secretHash;
            arrival.setDeduplication(keyed ? secretHash : plain);
            if (formerPending || host.ask(view -> view.remembers(former, 0))) {
                arrival.setFormerDeduplication(former);
            }
        }
    }

    private static ByteString withKey(HmacSha256 hmac, ByteString hash) {
        return ByteString.copyFrom(hmac.of(hash.toByteArray(), hash.size()), 0, hash.size());
    }
}
