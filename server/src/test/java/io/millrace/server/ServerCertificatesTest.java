package io.millrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.tls.TlsFiles;
import io.millrace.server.config.ConfigLoader;
import io.millrace.testkit.TestAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerCertificatesTest {

    @Test
    void aCertificateServesTheConsoleWithoutAnHttpsPortAndIsReportedOnce(@TempDir Path directory) throws Exception {
        TestAuthority authority = new TestAuthority("authority");
        Files.writeString(directory.resolve("ca.pem"), authority.certificate());
        for (String name : List.of("server", "public")) {
            authority
                    .certify(name, Instant.now().plus(Duration.ofDays(1)))
                    .write(directory.resolve(name + ".pem"), directory.resolve(name + ".key"));
        }
        Path file = Files.writeString(directory.resolve("millrace.yaml"), """
                cluster: {replication-factor: 1, secret: the secret of this test}
                tls: {certificate: DIR/server.pem, private-key: DIR/server.key, trusted-certificates: DIR/ca.pem}
                gateway: {certificate: DIR/public.pem, private-key: DIR/public.key}
                console.port: 7405
                kafka: {port: 9092, external-port: 9094, external-address: kafka.example.com,
                  external-certificate: DIR/public.pem, external-private-key: DIR/public.key}
                """.replace("DIR", directory.toString()));

        try (SystemEnvironment environment = new SystemEnvironment();
                ServerCertificates certificates =
                        new ServerCertificates(ConfigLoader.load(file, Map.of()), environment, Runnable::run)) {
            assertThat(certificates.ofGateway().orElseThrow().states())
                    .extracting(TlsFiles.State::file)
                    .contains(directory.resolve("public.pem"));
            assertThat(certificates.collect())
                    .isNotEmpty()
                    .allSatisfy(family -> assertThat(family.samples)
                            .extracting(sample -> sample.labelValues)
                            .doesNotHaveDuplicates());
        }
    }
}
