package io.millrace.client.internal.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerTransportFilter;
import io.grpc.TlsServerCredentials;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.TestAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A service that embeds the client lives for longer than its certificate. */
class RenewedCertificateTest {

    private static final Instant LATER = Instant.parse("2100-01-01T00:00:00Z");

    private final TestAuthority authority = new TestAuthority("authority");
    private final BlockingQueue<String> clients = new LinkedBlockingQueue<>();

    @TempDir
    Path dir;

    @Test
    void newConnectionsShowTheNewOne() throws Exception {
        Path trusted = Files.writeString(dir.resolve("ca.crt"), authority.certificate());
        Path certificate = dir.resolve("client.crt");
        Path key = dir.resolve("client.key");
        authority.certify("server", LATER).write(dir.resolve("server.crt"), dir.resolve("server.key"));
        authority.certify("first", LATER).write(certificate, key);
        Server server = Grpc.newServerBuilderForPort(
                        0,
                        TlsServerCredentials.newBuilder()
                                .keyManager(
                                        dir.resolve("server.crt").toFile(),
                                        dir.resolve("server.key").toFile())
                                .trustManager(trusted.toFile())
                                .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE)
                                .build())
                .addTransportFilter(new Witness())
                .build()
                .start();
        try {
            SimulatedEnvironment environment = new SimulatedEnvironment(1);
            NettyChannels channels = new NettyChannels(
                    new ChannelSecurity(true, Optional.of(trusted), Optional.of(certificate), Optional.of(key)),
                    CallerCredentials.none(),
                    environment.time());
            assertThat(shownTo(server, channels)).isEqualTo("CN=first");

            authority.certify("second", LATER).write(certificate, key);
            environment.runFor(Duration.ofSeconds(61));
            assertThat(shownTo(server, channels)).isEqualTo("CN=second");
        } finally {
            server.shutdownNow();
        }
    }

    private String shownTo(Server server, NettyChannels channels) throws InterruptedException {
        ManagedChannel channel = channels.apply("127.0.0.1:" + server.getPort());
        try {
            channel.getState(true);
            return clients.poll(60, TimeUnit.SECONDS);
        } finally {
            channel.shutdownNow();
        }
    }

    private final class Witness extends ServerTransportFilter {

        @Override
        public Attributes transportReady(Attributes attributes) {
            try {
                X509Certificate client = (X509Certificate)
                        attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION).getPeerCertificates()[0];
                clients.add(client.getSubjectX500Principal().getName());
            } catch (SSLPeerUnverifiedException e) {
                clients.add("nobody");
            }
            return attributes;
        }
    }
}
