package io.millrace.agent.mqtt;

import com.hivemq.client.mqtt.MqttClient;
import com.hivemq.client.mqtt.MqttClientBuilder;
import io.millrace.agent.config.MqttConfig;
import io.millrace.agent.config.MqttConfig.Version;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.env.TimeSource;
import io.reactivex.Completable;
import io.reactivex.disposables.CompositeDisposable;
import io.reactivex.schedulers.Schedulers;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A real broker, reached with the HiveMQ MQTT Client.
 *
 * <p>Each connection has a new client, because the library's own reconnection mishandles unacknowledged messages. It also
 * has its own thread, because the listener may block that thread to limit the flow's memory.
 *
 * <p>Brokers pass on MQTT 5 properties that the library rejects, such as a response topic with a wildcard. Such a message
 * would end every connection. The next connection therefore uses MQTT 3.1.1, which has no properties.
 *
 * <p>Mosquitto 2.0.11 exceeds the limit on unacknowledged messages. The library then disconnects, and the messages in flight
 * are stored twice. The default is therefore the protocol's maximum, which relies on the listener to block. If a configured
 * limit is exceeded, later connections ask for that maximum too.
 */
public final class NetworkBroker implements Broker {

    private static final Logger LOG = LoggerFactory.getLogger(NetworkBroker.class);

    private static final int CONNECT_TIMEOUT_SECONDS = 10;
    private static final int CLOSE_TIMEOUT_SECONDS = 3;
    private static final int MAX_IN_FLIGHT = 65_535;

    /** A message is in memory twice, and so may be the one before it. */
    private final long maxMessageMebibytes = Math.max(16, (Runtime.getRuntime().maxMemory() / 8) >> 20);

    private final MqttConfig config;
    private final TimeSource time;
    private final ThreadFactory threads = DaemonThreads.named("millrace-agent-mqtt");
    private volatile boolean needsFallback;
    private volatile int maxInFlight;

    public NetworkBroker(MqttConfig config, TimeSource time) {
        this.config = config;
        this.time = time;
        maxInFlight = config.maxInFlight();
    }

    @Override
    public Connection connect(Optional<String> obsoleteFilter, Listener listener) {
        try {
            Link link = new Link(Credentials.load(config, time), needsFallback, listener);
            link.start(obsoleteFilter);
            return link;
        } catch (IOException e) {
            listener.ended(String.valueOf(e.getMessage()));
            return () -> {};
        }
    }

    private final class Link implements Connection {

        private final Credentials credentials;
        private final boolean isFallback;
        private final Listener listener;
        private final Protocol protocol;
        private final CompositeDisposable pending = new CompositeDisposable();
        private final PacketLimit limit = new PacketLimit(maxMessageMebibytes << 20, this::tooLarge);
        private final CountDownLatch ended = new CountDownLatch(1);
        private volatile boolean isConnected;
        /** Why the agent is ending the connection. */
        private volatile @Nullable String ownReason;

        Link(Credentials credentials, boolean isFallback, Listener listener) throws IOException {
            this.credentials = credentials;
            this.isFallback = isFallback;
            this.listener = listener;
            MqttClientBuilder builder = MqttClient.builder()
                    .identifier(config.clientId())
                    .transportConfig()
                    .serverAddress(InetSocketAddress.createUnresolved(config.host(), config.port()))
                    .sslConfig(credentials.tls().orElse(null))
                    .mqttConnectTimeout(CONNECT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .socketConnectTimeout(CONNECT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .applyTransportConfig()
                    .executorConfig()
                    .nettyExecutor(new OwnThread(threads))
                    .nettyThreads(1)
                    .applicationScheduler(Schedulers.from(Runnable::run))
                    .applyExecutorConfig()
                    .addConnectedListener(event -> limit.guard(event.getClientConfig()))
                    .addDisconnectedListener(event -> disconnected(event.getCause()));
            protocol = isFallback || config.version() == Version.V3
                    ? new Protocol.V3(config, builder)
                    : new Protocol.V5(config, maxInFlight, builder);
            JdkTls.use(protocol.client());
        }

        void start(Optional<String> obsoleteFilter) {
            // Both can fail only when the connection ends, which the disconnection listener reports.
            pending.add(protocol.messages().subscribe(this::received, failure -> {}));
            var unused = protocol.connect(credentials.password())
                    .subscribe(hasSession -> connected(hasSession, obsoleteFilter), failure -> {});
        }

        private void connected(boolean hasSession, Optional<String> obsoleteFilter) {
            isConnected = true;
            String reason = ownReason;
            if (reason != null) {
                disconnect(reason);
                return;
            }
            if (isFallback) {
                LOG.warn("This connection to {} uses MQTT 3.1.1 to get past a malformed message", config.broker());
            }
            listener.connected(hasSession);
            pending.add(protocol.subscribe()
                    .doOnSuccess(this::granted)
                    .ignoreElement()
                    .andThen(obsoleteFilter.map(protocol::unsubscribe).orElse(Completable.complete()))
                    .subscribe(listener::subscribed, failure -> disconnect(Failures.describe(failure, true))));
        }

        private void granted(boolean isAtLeastOnce) {
            if (!isAtLeastOnce) {
                LOG.warn(
                        "{} grants only QoS 0 for {}, so messages are lost when the agent or the connection fails",
                        config.broker(),
                        config.topicFilter());
            }
        }

        /** Must not throw: that would cancel the consumer, and the library acknowledges messages that have none. */
        private void received(Protocol.Publish message) {
            limit.reset();
            if (ownReason != null) {
                return;
            }
            try {
                listener.received(
                        message.topic().toString(),
                        message.payload().orElseGet(() -> ByteBuffer.allocate(0)),
                        () -> acknowledge(message));
            } catch (RuntimeException | Error e) {
                disconnect("a message could not be processed: " + e);
            }
        }

        private void tooLarge() {
            String reason = "the broker's next message has more than " + maxMessageMebibytes
                    + " MiB; give the agent a heap of ten times its size with -Xmx in MILLRACE_JAVA_OPTS";
            ownReason = reason;
            listener.stalled(reason);
        }

        private void acknowledge(Protocol.Publish message) {
            if (ended.getCount() == 0) {
                return;
            }
            try {
                message.acknowledge().run();
            } catch (RejectedExecutionException e) {
                // The connection has just ended, and the broker will deliver the message again.
            }
        }

        private void disconnect(String reason) {
            ownReason = reason;
            // This fails if there is no connection, either yet or anymore.
            var unused = protocol.disconnect().subscribe(() -> {}, failure -> {});
        }

        private void disconnected(Throwable cause) {
            LOG.debug("The connection to {} has ended", config.broker(), cause);
            needsFallback =
                    isConnected && !isFallback && config.version() == Version.V5 && Failures.isMalformedPacket(cause);
            if (Failures.isTooManyInFlight(cause)) {
                maxInFlight = MAX_IN_FLIGHT;
            }
            String reason = ownReason;
            ended.countDown();
            // This releases the thread. Any earlier, it would make the library acknowledge messages by itself.
            pending.dispose();
            listener.ended(reason != null ? reason : Failures.describe(cause, isConnected));
        }

        @Override
        public void close() {
            disconnect("the agent is stopping");
            try {
                if (isConnected && !ended.await(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                    LOG.debug("{} has not closed the connection", config.broker());
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** The library shares an event loop among clients with equal executors, so each connection needs its own instance. */
    private static final class OwnThread implements Executor {

        private final ThreadFactory threads;

        OwnThread(ThreadFactory threads) {
            this.threads = threads;
        }

        @Override
        public void execute(Runnable eventLoop) {
            threads.newThread(eventLoop).start();
        }
    }
}
