package io.millrace.client.internal.admin;

import io.millrace.client.AdminClient;
import io.millrace.client.ShardFilter;
import io.millrace.client.StreamDescription;
import io.millrace.client.internal.net.BlockingCalls;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.NotFound;
import io.millrace.common.metadata.StreamStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Waits for the end of what was started: a stream's creation, its deletion. */
final class StreamWaits {

    private static final Duration POLL = Duration.ofMillis(20);

    private final AdminClient admin;
    private final BlockingCalls calls;
    private final LongSupplier nanos;

    StreamWaits(AdminClient admin, BlockingCalls calls, LongSupplier nanos) {
        this.admin = admin;
        this.calls = calls;
        this.nanos = nanos;
    }

    void untilActive(String name, Duration limit) {
        until(
                () -> isActive(name),
                limit,
                () -> "stream " + name + " is not ready after " + limit.toMillis()
                        + " ms; `millrace cluster status` may show why");
    }

    private boolean isActive(String name) {
        return admin.describeStream(name).status() == StreamStatus.ACTIVE
                && admin.listShards(name, ShardFilter.open()).stream()
                        .allMatch(shard -> shard.leaderNode().isPresent());
    }

    /** The name may belong to another stream as soon as it is free: that one is not waited for. */
    void untilDeleted(String name, Duration limit) {
        Optional<StreamDescription> deleted = find(name);
        until(
                () -> deleted.isEmpty()
                        || find(name)
                                .filter(now -> now.uid() == deleted.get().uid())
                                .isEmpty(),
                limit,
                () -> "stream " + name + " still exists after " + limit.toMillis() + " ms; "
                        + (find(name)
                                        .filter(now -> now.status() == StreamStatus.DELETING)
                                        .isPresent()
                                ? "`millrace cluster status` may show why"
                                : "its deletion has not been requested"));
    }

    private Optional<StreamDescription> find(String name) {
        return NotFound.asEmpty(() -> admin.describeStream(name));
    }

    private void until(BooleanSupplier isDone, Duration limit, Supplier<String> late) {
        long end = nanos.getAsLong() + limit.toNanos();
        while (!isDone.getAsBoolean()) {
            if (nanos.getAsLong() - end > 0) {
                throw new MillraceException(ErrorCode.TIMEOUT, late.get());
            }
            calls.pause(POLL);
        }
    }
}
