package io.millrace.node.queue.leader;

import com.google.protobuf.ByteString;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.node.queuestate.StoredMessage;
import io.millrace.proto.storage.v1.SettleStep;
import io.millrace.proto.storage.v1.Settlement;
import io.millrace.proto.storage.v1.TakeStep;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Follows takes until their messages have been handed to the caller, and releases those that were not, so that only a receive
 * that somebody saw counts. All methods run on the queue's serial executor.
 */
final class Handovers {

    /** Messages that cannot be read stay hidden this long, so that the others are delivered meanwhile. */
    private static final int UNREADABLE_MILLIS = 5000;

    /** A take that is proposed now is assumed to be decided within this time. */
    private static final Duration TAKE_TIME = Duration.ofMillis(500);

    private static final Duration RETRY_PAUSE = Duration.ofMillis(250);
    private static final int MAX_RETRIES = 20;

    private final Receivers.Parts parts;
    private final Set<Handover> open = new HashSet<>();

    Handovers(Receivers.Parts parts) {
        this.parts = parts;
    }

    /** Call it before the take is proposed. */
    Handover begin(TakeStep take) {
        Handover handover = new Handover(take, nanos() + take.getHideMillis() * 1_000_000L);
        ByteString attempt = take.getAttempt();
        if (!attempt.isEmpty()) {
            open.stream().filter(it -> it.take.getAttempt().equals(attempt)).forEach(Handover::share);
        }
        open.add(handover);
        return handover;
    }

    /** Returns whether another take could turn a message into a dead letter whose last receive may still be released. */
    boolean holdsUpTakes() {
        long decided = nanos() + TAKE_TIME.toNanos();
        return open.stream().anyMatch(it -> it.take.getMaxReceiveCount() > 0 && decided - it.visibleNanos >= 0);
    }

    /** Ends a handover that has nothing to release. */
    void end(Handover handover) {
        open.remove(handover);
        parts.changed().run();
    }

    /**
     * Ends a handover once the messages that the caller did not get are released.
     *
     * @param unwanted messages whose caller has gone
     * @param loaded names the messages that were not read
     */
    void end(Handover handover, List<StoredMessage> unwanted, Bodies.Loaded loaded) {
        SettleStep.Builder step = Steps.settling(
                Stream.concat(unwanted.stream(), loaded.unread().stream()).toList(), Settlement.Action.RELEASE);
        Steps.settling(loaded.unreadable(), Settlement.Action.RELEASE)
                .getSettlementsBuilderList()
                .forEach(it -> step.addSettlements(it.setHideMillis(UNREADABLE_MILLIS)));
        if (handover.shared || step.getSettlementsCount() == 0) {
            end(handover);
        } else {
            release(handover, step, MAX_RETRIES);
        }
    }

    /**
     * The log rejects steps under the same load that makes callers give up, so the release waits for an overload to end. If all
     * tries fail for other reasons, such as a change of leader, the receive counts.
     */
    private void release(Handover handover, SettleStep.Builder step, int retries) {
        var unused = parts.steps()
                .settle(step)
                .whenCompleteAsync(
                        (settled, failure) -> {
                            if (failure == null || retries == 0) {
                                end(handover);
                            } else {
                                int left = isOverload(failure) ? retries : retries - 1;
                                parts.env()
                                        .timers()
                                        .after(
                                                RETRY_PAUSE,
                                                () -> parts.serial().execute(() -> release(handover, step, left)));
                            }
                        },
                        parts.serial());
    }

    private static boolean isOverload(Throwable failure) {
        return GrpcErrors.unwrap(failure) instanceof MillraceException known && known.code() == ErrorCode.OVERLOADED;
    }

    private long nanos() {
        return parts.env().time().monotonicNanos();
    }

    /** One take. */
    static final class Handover {

        private final TakeStep take;
        private final long visibleNanos;
        private boolean shared;

        private Handover(TakeStep take, long visibleNanos) {
            this.take = take;
            this.visibleNanos = visibleNanos;
        }

        /** Another receive with the same attempt ID may have the same messages and handles, so they must not be released. */
        void share() {
            shared = true;
        }
    }
}
