package io.millrace.kafka;

import io.millrace.common.concurrent.Pressures;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.fetch.BufferPool;
import io.millrace.kafka.acl.AclHandlers;
import io.millrace.kafka.admin.AdminHandlers;
import io.millrace.kafka.api.Backend;
import io.millrace.kafka.api.ByteBudget;
import io.millrace.kafka.api.Handlers;
import io.millrace.kafka.api.Listings;
import io.millrace.kafka.group.GroupHandlers;
import io.millrace.kafka.inspect.InspectionHandlers;
import io.millrace.kafka.metadata.MetadataHandlers;
import io.millrace.kafka.metadata.TopicDirectory;
import io.millrace.kafka.net.KafkaServer;
import io.millrace.kafka.quota.QuotaHandlers;
import io.millrace.kafka.record.RecordHandlers;
import io.millrace.kafka.sasl.Authenticator;
import io.millrace.kafka.transaction.TransactionHandlers;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Gauge;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;

/** Serves the Kafka protocol. Thread-safe. */
public final class KafkaPort implements AutoCloseable {

    /** Enough for eight responses of the largest size. Further ones are copied. */
    private static final long MAX_FETCH_BUFFER_BYTES = 64 << 20;

    private final KafkaServer server;
    private final ExecutorService listingThread =
            Executors.newSingleThreadExecutor(DaemonThreads.named("millrace-kafka-listings"));

    /**
     * Starts listening.
     *
     * @throws IOException if a port cannot be bound
     */
    public KafkaPort(KafkaSettings settings, Backend backend, Authenticator authenticator, Pressures pressures)
            throws IOException {
        ByteBudget responses = new ByteBudget(settings.memoryBytes());
        ByteBudget sessions = new ByteBudget(settings.memoryBytes() / 2);
        BufferPool buffers = new BufferPool(Math.min(settings.memoryBytes() / 2, MAX_FETCH_BUFFER_BYTES));
        Gauge.build(
                        "millrace_kafka_fetch_buffer_bytes",
                        "Direct memory that holds the records of Fetch responses to consumers that are behind.")
                .register(backend.metrics())
                .setChild(new Gauge.Child() {
                    @Override
                    public double get() {
                        return (double) buffers.lentBytes();
                    }
                });
        Handlers handlers = handlers(
                settings,
                responses,
                sessions,
                buffers,
                new Listings(listingThread, backend.environment().time(), pressures),
                backend.metrics(),
                id -> authenticator.secret(id).isPresent());
        server = new KafkaServer(settings, backend, authenticator, handlers, responses, sessions, pressures);
    }

    /** Returns the requests that are served, apart from those that a connection handles itself. */
    static Handlers handlers(
            KafkaSettings settings,
            ByteBudget responses,
            ByteBudget sessions,
            BufferPool buffers,
            Listings listings,
            CollectorRegistry metrics,
            Predicate<String> isAccessKey) {
        Handlers handlers = new Handlers();
        TopicDirectory directory = new TopicDirectory(listings);
        MetadataHandlers.register(handlers, directory);
        RecordHandlers.register(handlers, responses, sessions, buffers, metrics);
        AdminHandlers.register(handlers, settings.topicDefaults());
        AclHandlers.register(handlers, isAccessKey);
        QuotaHandlers.register(handlers);
        GroupHandlers.register(handlers, directory);
        TransactionHandlers.register(handlers);
        InspectionHandlers.register(handlers);
        return handlers;
    }

    /**
     * Makes the producers of growing topics refresh their metadata, and returns the IDs of the processes that need not wait for them
     * any longer. Call this regularly.
     */
    public Set<Long> drainedGrowths() {
        return server.drainedGrowths();
    }

    /** Stops listening and closes all connections. */
    @Override
    public void close() {
        server.close();
        listingThread.shutdown();
    }
}
