package io.millrace.agent.mqtt;

import io.millrace.agent.config.MqttConfig;
import io.millrace.agent.flow.FlowStats;
import io.millrace.agent.flow.Stall;
import io.millrace.common.env.TimeSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a flow subscribed to its broker, and puts the messages into the inbox. Confined to the flow's thread. */
final class Subscriber {

    private static final Logger LOG = LoggerFactory.getLogger(Subscriber.class);

    /** A connection that ends sooner does not end a stall or reset the backoff. */
    private static final long STABLE_NANOS = Duration.ofSeconds(2).toNanos();

    private final MqttConfig config;
    private final Broker broker;
    private final SessionFile session;
    private final TimeSource time;
    private final FlowStats stats;
    private final Inbox inbox;
    private final Runnable wake;

    private @Nullable Attempt attempt;
    private long retryNanos;
    private Duration pause = Duration.ZERO;
    /** Why the last connection ended; empty once a later one is stable. */
    private Optional<String> failure = Optional.empty();

    Subscriber(MqttConfig config, MqttFlow.Parts parts, Inbox inbox, Runnable wake) {
        this.config = config;
        this.inbox = inbox;
        this.wake = wake;
        broker = parts.broker();
        session = parts.session();
        time = parts.time();
        stats = parts.stats();
        retryNanos = time.monotonicNanos();
    }

    /** Handles the events of the connection, and starts a new one when that is due. */
    void step() throws IOException {
        long now = time.monotonicNanos();
        if (attempt == null && now - retryNanos >= 0) {
            Attempt next = new Attempt(session.filter().isPresent());
            attempt = next;
            next.connection = broker.connect(session.filter().filter(old -> !old.equals(config.topicFilter())), next);
        }
        Attempt current = attempt;
        if (current != null) {
            follow(current, now);
        }
        if (attempt != null && attempt.isWorking && failure.isEmpty()) {
            stats.resumed(Stall.Cause.BROKER);
        } else {
            stats.delayed(
                    Stall.Cause.BROKER,
                    failure.orElse("the broker has not confirmed the subscription"),
                    time.wallMillis());
        }
    }

    private void follow(Attempt current, long now) throws IOException {
        if (current.isSubscribed && !current.isRecorded) {
            current.isRecorded = true;
            session.subscribed(config.topicFilter());
            LOG.info("Subscribed to {} as {}", config.route().source(), config.clientId());
        }
        String reason = current.endReason;
        if (reason != null) {
            attempt = null;
            stats.brokerFailures.incrementAndGet();
            if (!failure.equals(Optional.of(reason))) { // the flow's monitor repeats the warning
                LOG.warn("No connection to {} as {}: {}", config.broker(), config.clientId(), reason);
            }
            failure = Optional.of(reason);
            pause = config.backoff().next(pause);
            retryNanos = now + pause.toNanos();
        } else if (current.stallReason != null) {
            failure = Optional.ofNullable(current.stallReason);
        } else if (current.isWorking && now - current.workingNanos >= STABLE_NANOS) {
            failure = Optional.empty();
            pause = Duration.ZERO;
        }
    }

    /** Describes the connection for {@code agent status}. */
    String describe() {
        if (attempt != null && attempt.stallReason != null) {
            return "stalled (" + attempt.stallReason + ")";
        }
        if (attempt != null && attempt.isRecorded) {
            return "subscribed as " + config.clientId();
        }
        return attempt != null && attempt.isWorking
                ? "resuming the session of " + config.clientId()
                : "not subscribed" + failure.map(reason -> " (" + reason + ")").orElse("");
    }

    void close() {
        if (attempt != null && attempt.connection != null) {
            attempt.connection.close();
        }
    }

    /** The connection's thread writes the volatile fields, and the flow's thread writes the others. */
    private final class Attempt implements Broker.Listener {

        private final boolean expectsSession;
        /** The broker may send a long backlog before it confirms the subscription, so a message counts too. */
        private volatile boolean isWorking;

        private volatile long workingNanos;
        private volatile boolean isSubscribed;
        private volatile @Nullable String stallReason;
        private volatile @Nullable String endReason;
        private Broker.@Nullable Connection connection;
        private boolean isRecorded;

        Attempt(boolean expectsSession) {
            this.expectsSession = expectsSession;
        }

        @Override
        public void connected(boolean hasSession) {
            if (expectsSession && !hasSession) {
                stats.lostSessions.incrementAndGet();
                LOG.warn(
                        "{} no longer has the session of {}, so messages may be lost. The session has expired, or the"
                                + " broker was restarted without persistence.",
                        config.broker(),
                        config.clientId());
            }
        }

        @Override
        public void subscribed() {
            working();
            isSubscribed = true;
            wake.run();
        }

        @Override
        public void received(String topic, ByteBuffer payload, Runnable acknowledge) {
            working();
            Message message = Message.of(topic, payload, time.monotonicNanos(), acknowledge);
            stats.parsedRecords.incrementAndGet();
            stats.parsedBytes.addAndGet(message.payloadBytes());
            if (inbox.add(message)) {
                wake.run();
            }
        }

        private void working() {
            if (!isWorking) {
                workingNanos = time.monotonicNanos();
                isWorking = true;
            }
        }

        @Override
        public void stalled(String reason) {
            stallReason = reason;
            wake.run();
        }

        @Override
        public void ended(String reason) {
            endReason = reason;
            wake.run();
        }
    }
}
