package io.millrace.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.MillraceClient;
import io.millrace.client.ReaderOptions;
import io.millrace.client.StartPosition;
import io.millrace.common.tls.TlsFiles;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.internal.v1.ReloadSettingsRequest;
import io.millrace.proto.internal.v1.SettingsServiceGrpc;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.grpc.GrpcExecutor;
import io.millrace.server.grpc.ServerChannels;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three servers with TLS on every port, whose certificates live for seconds and are renewed under load: no call fails, no replica is lost, and
 * no connection outlives the certificate that it was made with. A minute's life and five minutes with
 * {@code -Drenewed-certificates.seconds=300}.
 */
@Tag("long")
class RenewedCertificatesIT {

    private static final long SECONDS = Long.getLong("renewed-certificates.seconds", 25);
    private static final Duration LIFE = Duration.ofSeconds(Math.min(60, Math.max(24, SECONDS / 5)));
    private static final Duration PAUSE = LIFE.dividedBy(3);
    private static final Duration MAX_CONNECTION_AGE = LIFE.dividedBy(8);

    private static final String STREAM = "orders";
    private static final String DIRECT = "direct";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final TestAuthority authority = new TestAuthority("authority");
    private final Steps steps = new Steps();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();

    @TempDir
    Path directory;

    /** Connections that were there when a certificate was replaced, and when it ends. */
    private record Old(Set<String> connections, long endNanos) {}

    @Test
    void noCallFailsAndNoExpiredCertificateStaysInUse() throws Exception {
        certify(Instant.now().plus(Duration.ofMinutes(10)));
        Path trusted = Files.writeString(directory.resolve("ca.crt"), authority.certificate());
        Map<String, String> settings = Map.of(
                "tls.certificate", directory.resolve("tls.crt").toString(),
                "tls.private-key", directory.resolve("tls.key").toString(),
                "tls.trusted-certificates", trusted.toString(),
                "tls.max-connection-age", MAX_CONNECTION_AGE.toSeconds() + "s",
                "limits.profile", "unlimited");
        ExecutorService executor = GrpcExecutor.create();
        try (TestCluster cluster = TestCluster.builder(directory)
                .servers(3)
                .failover()
                .settings(settings)
                .start()) {
            TlsFiles files =
                    cluster.config(0).tls().open(cluster.environment().time()).orElseThrow();
            try (ServerChannels servers = new ServerChannels(cluster.config(0), Optional.of(files), executor);
                    MillraceClient client = MillraceClient.builder()
                            .endpoints(cluster.endpoints())
                            .tls(trusted)
                            .build()) {
                client.admin().createStream(STREAM, 6);
                client.admin().createStream(DIRECT, 3);
                client.admin().awaitActive(STREAM, TIMEOUT);
                client.admin().awaitActive(DIRECT, TIMEOUT);
                steps.done("certificates live for " + LIFE + ", connections for " + MAX_CONNECTION_AGE);
                try (Direct direct = new Direct(cluster.endpoints(), servers)) {
                    everyKeyRisesByOne(client, () -> renewAgainAndAgain(cluster, servers, files));
                    steps.done(direct.calls + " direct calls");
                }
                Await.until(
                        "nothing is wrong, except that the certificates are about to expire",
                        () -> client.admin().clusterStatus().problems().stream()
                                .allMatch(problem -> problem.contains("The certificate")),
                        () -> client.admin().clusterStatus().problems().toString());
            }
        } finally {
            executor.shutdownNow();
        }
        assertThat(failures).isEmpty();
    }

    private void everyKeyRisesByOne(MillraceClient client, Runnable meanwhile) {
        Set<String> processed = ConcurrentHashMap.newKeySet();
        CountingWriter writer = new CountingWriter(client.producer(STREAM)).start();
        try (CountingReader polling = new CountingReader("polling", client, STREAM, ReaderOptions.polling());
                CountingReader subscribed =
                        new CountingReader("subscribed", client, STREAM, ReaderOptions.subscribed());
                ConsumerGroup group = client.consumerGroup("billing").stream(STREAM, StartPosition.trimHorizon())
                        .start(record -> processed.add(record.sequenceNumber().toString()))) {
            meanwhile.run();
            writer.finish();
            assertThat(writer.failures()).isEmpty();
            polling.awaitCounters(writer.counters(), TIMEOUT);
            subscribed.awaitCounters(writer.counters(), TIMEOUT);
            Await.until("the group has processed all", () -> processed.size() == writer.sent());
            assertThat(group.isRunning()).isTrue();
            steps.done(writer.sent() + " records were written, read twice and processed");
        }
    }

    private void renewAgainAndAgain(TestCluster cluster, ServerChannels servers, TlsFiles files) {
        Set<Integer> ports = new HashSet<>();
        for (int i = 0; i < cluster.endpoints().size(); i++) {
            ServerConfig config = cluster.config(i);
            ports.add(config.listen().grpcPort());
            ports.add(config.listen().raftPort());
        }
        Deque<Old> replaced = new ArrayDeque<>();
        long end = System.nanoTime() + Duration.ofSeconds(SECONDS).toNanos();
        int renewals = 0;
        int connections = 0;
        while (System.nanoTime() < end) {
            certify(Instant.now().plus(LIFE));
            files.look();
            for (String endpoint : cluster.endpoints()) {
                // Refused when the files do not fit. A server that looked by itself a moment ago finds nothing new.
                var unused = SettingsServiceGrpc.newBlockingStub(servers.to(endpoint))
                        .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                        .reloadSettings(ReloadSettingsRequest.getDefaultInstance());
            }
            renewals++;
            long now = System.nanoTime();
            Set<String> open = Connections.to(ports);
            connections += open.size();
            replaced.add(new Old(open, now + LIFE.minus(PAUSE).toNanos()));
            Await.until("the next renewal", () -> System.nanoTime() - now > PAUSE.toNanos());
            while (!replaced.isEmpty() && replaced.element().endNanos() < System.nanoTime()) {
                assertThat(Connections.to(ports))
                        .as("connections with a certificate that has expired")
                        .doesNotContainAnyElementsOf(replaced.remove().connections());
            }
            assertThat(failures).isEmpty();
        }
        steps.done(renewals + " renewals, " + connections / renewals + " connections at each");
    }

    private void certify(Instant until) {
        try {
            authority.certify("server", until).write(directory.resolve("tls.crt"), directory.resolve("tls.key"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Calls each server in turn over one connection, and tries nothing twice. */
    private final class Direct implements AutoCloseable {

        private final List<String> endpoints;
        private final ServerChannels servers;
        private final Thread thread = new Thread(this::run, "direct-calls");
        private volatile boolean closed;
        private final AtomicInteger calls = new AtomicInteger();

        Direct(List<String> endpoints, ServerChannels servers) {
            this.endpoints = endpoints;
            this.servers = servers;
            thread.start();
        }

        private void run() {
            try {
                while (!closed) {
                    int call = calls.getAndIncrement();
                    String key = "call-" + call;
                    var unused = StreamServiceGrpc.newBlockingStub(servers.to(endpoints.get(call % endpoints.size())))
                            .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                            .putRecord(PutRecordRequest.newBuilder()
                                    .setStreamName(DIRECT)
                                    .setPartitionKey(key)
                                    .setData(ByteString.copyFrom(key, UTF_8))
                                    .build());
                }
            } catch (RuntimeException e) {
                failures.add(e);
            }
        }

        @Override
        public void close() {
            closed = true;
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
