package io.millrace.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.id.NodeId;
import io.millrace.common.net.Endpoint;
import io.millrace.common.tls.TlsFiles;
import io.millrace.raft.socket.FrameSocket;
import io.millrace.testkit.TestAuthority;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsIT {

    @TempDir
    Path dir;

    private final SystemEnvironment environment = new SystemEnvironment();

    @AfterEach
    void close() {
        environment.close();
    }

    @Test
    void membersTalkOverMutualTls() throws Exception {
        TlsFiles files = files(new TestAuthority("authority"));
        try (RaftCluster cluster = cluster(tls(files, files.trust().orElseThrow(), Duration.ofHours(1)))) {
            propose(cluster, "secret");
            cluster.awaitSockets("on sockets");
            String address = cluster.members().get(0).raftAddress();
            assertThat(acceptsAClientWithoutCertificate(address)).isFalse();
        }
    }

    @Test
    void aSocketNeedsTheCertificatesOfMembersAndEndsAtItsMaximumAge() throws Exception {
        TestAuthority authority = new TestAuthority("authority");
        TlsFiles files = files(authority);
        X509ExtendedTrustManager trust = files.trust().orElseThrow();
        RaftTls member = tls(files, trust, Duration.ofSeconds(2));
        try (RaftCluster cluster = cluster(member)) {
            Endpoint address = Endpoint.parse(cluster.members().get(0).raftAddress(), 1);

            try (Socket plain = new Socket(address.host(), address.port())) {
                plain.getOutputStream().write(new byte[] {(byte) 0xB7, 0, 0, 0, 0, 0, 0, 0, 0});
                assertThat(plain.getInputStream().read()).as("the greeting").isNotEqualTo(0xB7);
            }
            assertRejected(address, other(authority.certifySubject("CN=client", "client.example"), trust));
            assertRejected(address, other(new TestAuthority("other").certifySubject("CN=x", "127.0.0.1"), trust));

            try (Socket tcp = new Socket()) {
                FrameSocket socket = FrameSocket.connect(tcp, address, member);
                tcp.setSoTimeout(30_000);
                assertThatThrownBy(() -> socket.receive(AppendEntriesReplyProto.parser(), 100))
                        .isInstanceOf(EOFException.class);
            }
        }
    }

    @Test
    void aLeaderChecksTheHostOfItsFollower() throws Exception {
        TestAuthority authority = new TestAuthority("authority");
        TlsFiles files = files(authority);
        X509ExtendedTrustManager trust = files.trust().orElseThrow();
        RaftTls elsewhere = other(authority.certifySubject("CN=elsewhere", "elsewhere.example"), trust);
        try (RaftCluster cluster = cluster(elsewhere);
                Socket tcp = new Socket()) {
            Endpoint address = Endpoint.parse(cluster.members().get(0).raftAddress(), 1);

            assertThatThrownBy(() -> FrameSocket.connect(tcp, address, tls(files, trust, Duration.ofHours(1))))
                    .isInstanceOf(SSLHandshakeException.class)
                    .hasMessageContaining("subject alternative names");
        }
    }

    private static void assertRejected(Endpoint address, RaftTls tls) throws IOException {
        try (Socket tcp = new Socket()) {
            assertThatThrownBy(() -> FrameSocket.connect(tcp, address, tls)).isInstanceOf(IOException.class);
        }
    }

    private RaftTls other(TestAuthority.Certified certified, X509ExtendedTrustManager trust) throws IOException {
        Path certificate = dir.resolve("other.crt");
        Path key = dir.resolve("other.key");
        certified.write(certificate, key);
        TlsFiles files = new TlsFiles(
                new TlsFiles.Paths(Optional.of(certificate), Optional.of(key), Optional.empty()), environment.time());
        return tls(files, trust, Duration.ofHours(1));
    }

    /** The authority is replaced too, in three steps as an operator does it. */
    @Test
    void noEntryFailsWhileConnectionsAndCertificatesAreRenewed() throws Exception {
        TestAuthority first = new TestAuthority("first authority");
        TestAuthority second = new TestAuthority("second authority");
        TlsFiles files = files(first);
        Witness witness = new Witness(files.trust().orElseThrow());
        try (RaftCluster cluster = cluster(tls(files, witness, Duration.ofSeconds(1)))) {
            propose(cluster, "before");
            NodeId leader = cluster.leaderOf(RaftCluster.GROUP);
            long term = cluster.log(leader).leadership().term();

            Files.writeString(trusted(), first.certificate() + second.certificate());
            files.look();
            certify(second, "renewed");
            files.look();
            Files.writeString(trusted(), second.certificate());
            files.look();

            AtomicInteger written = new AtomicInteger();
            cluster.await("connections were renewed again and again", () -> {
                cluster.log(leader)
                        .propose(ByteBuffer.wrap(
                                String.valueOf(written.incrementAndGet()).getBytes(UTF_8)))
                        .orTimeout(30, TimeUnit.SECONDS)
                        .join();
                return witness.seen("CN=renewed") > 20;
            });
            cluster.awaitSockets("on sockets");
            assertThat(cluster.log(leader).leadership().term()).isEqualTo(term);
        }
    }

    private RaftCluster cluster(RaftTls tls) {
        return new RaftCluster(dir.resolve("data"), RaftCluster.TUNING, List.of(RaftCluster.GROUP), tls);
    }

    private static void propose(RaftCluster cluster, String command) {
        cluster.await(
                "a leader",
                () -> cluster.nodes().stream()
                        .anyMatch(node -> cluster.log(node).leadership().ready()));
        cluster.log(cluster.leaderOf(RaftCluster.GROUP))
                .propose(ByteBuffer.wrap(command.getBytes(UTF_8)))
                .orTimeout(30, TimeUnit.SECONDS)
                .join();
    }

    private static RaftTls tls(TlsFiles files, X509ExtendedTrustManager trust, Duration age) {
        return new RaftTls(files.keys().orElseThrow(), trust, age);
    }

    private TlsFiles files(TestAuthority authority) throws IOException {
        certify(authority, "member");
        Files.writeString(trusted(), authority.certificate());
        return new TlsFiles(
                new TlsFiles.Paths(
                        Optional.of(dir.resolve("tls.crt")),
                        Optional.of(dir.resolve("tls.key")),
                        Optional.of(trusted())),
                environment.time());
    }

    private void certify(TestAuthority authority, String name) throws IOException {
        authority
                .certify(name, Instant.parse("2100-01-01T00:00:00Z"))
                .write(dir.resolve("tls.crt"), dir.resolve("tls.key"));
    }

    private Path trusted() {
        return dir.resolve("ca.crt");
    }

    /** With TLS 1.3 the refusal comes with the first read. */
    private static boolean acceptsAClientWithoutCertificate(String address) throws GeneralSecurityException {
        String[] hostPort = address.split(":");
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {new TrustAll()}, null);
        try (SSLSocket socket =
                (SSLSocket) context.getSocketFactory().createSocket(hostPort[0], Integer.parseInt(hostPort[1]))) {
            socket.setSoTimeout(30_000);
            var parameters = socket.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"h2"});
            socket.setSSLParameters(parameters);
            socket.startHandshake();
            socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(UTF_8));
            return socket.getInputStream().read() >= 0;
        } catch (IOException refused) {
            return false;
        }
    }

    /** Counts whose certificates members were shown in new connections. */
    private static final class Witness extends X509ExtendedTrustManager {

        private final X509ExtendedTrustManager rules;
        private final Map<String, Integer> seen = new ConcurrentHashMap<>();

        Witness(X509ExtendedTrustManager rules) {
            this.rules = rules;
        }

        int seen(String name) {
            return seen.getOrDefault(name, 0);
        }

        private void sees(X509Certificate[] chain) {
            seen.merge(chain[0].getSubjectX500Principal().getName(), 1, Integer::sum);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            rules.checkClientTrusted(chain, type, engine);
            sees(chain);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            rules.checkServerTrusted(chain, type, engine);
            sees(chain);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            rules.checkClientTrusted(chain, type, socket);
            sees(chain);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            rules.checkServerTrusted(chain, type, socket);
            sees(chain);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {
            throw new UnsupportedOperationException();
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return rules.getAcceptedIssuers();
        }
    }

    private static final class TrustAll implements X509TrustManager {

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
