package io.millrace.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.env.SystemEnvironment;
import io.millrace.proto.internal.v1.CertificateReport;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import io.millrace.testkit.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the status, the metrics and {@code config check} say about certificates. */
class CertificateExpiryTest {

    private static final Duration YEAR = Duration.ofDays(365);

    private final Instant now = Instant.now();
    private final Map<String, String> settings = new HashMap<>(Map.of("cluster.replication-factor", "1"));

    @TempDir
    Path directory;

    @BeforeEach
    void validFiles() throws IOException {
        install(new TestAuthority("authority"), YEAR, YEAR);
    }

    @ParameterizedTest
    @CsvSource({
        "P365D, P15D, 0, 0",
        "P365D, P13D, 0, 1",
        "P365D, PT19M, 1, 0",
        "PT1M, PT19M, 1, 0",
        "PT16H, PT8H, 0, 0",
        "PT20H, PT4H, 0, 1"
    })
    void theNoticeDependsOnTheLifetime(Duration age, Duration left, int problems, int warnings) throws IOException {
        install(new TestAuthority("authority"), age, left);

        assertThat(report().getProblemsList()).hasSize(problems);
        assertThat(report().getWarningsList()).hasSize(warnings);
        assertThat(CertificateCheck.warnings(config())).hasSize(problems + warnings);
    }

    @Test
    void theAuthorityOfTheServerCountsLikeItsCertificate() throws IOException {
        install(new TestAuthority("ending", now.plus(Duration.ofHours(1))), YEAR, YEAR);

        assertThat(report().getProblemsList())
                .singleElement()
                .asString()
                .contains("CN=ending", "tls.trusted-certificates");
        try (SystemEnvironment environment = new SystemEnvironment();
                ServerCertificates certificates = new ServerCertificates(config(), environment, Runnable::run)) {
            assertThat(certificates.collect().get(0).samples)
                    .filteredOn(sample -> sample.labelValues.get(0).endsWith("tls.trusted-certificates"))
                    .singleElement()
                    .satisfies(sample -> assertThat(sample.value).isBetween(0.0, 3600.0));
        }
    }

    @Test
    void anotherAuthorityOnlyCausesAWarningWhichEndsWithItsRemoval() throws IOException {
        Path clients = Files.writeString(
                file("tls.client-authorities"), new TestAuthority("former", now.minusSeconds(1)).certificate());
        try (SystemEnvironment environment = new SystemEnvironment();
                ServerCertificates certificates = new ServerCertificates(config(), environment, Runnable::run)) {
            assertThat(certificates.report().getProblemsList()).isEmpty();
            assertThat(certificates.report().getWarningsList())
                    .singleElement()
                    .asString()
                    .contains("CN=former", "expired at");

            Files.writeString(clients, new TestAuthority("next").certificate());
            assertThat(certificates.reload()).hasSize(1);
            assertThat(certificates.report()).isEqualTo(CertificateReport.getDefaultInstance());
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "tls.certificate",
                "tls.private-key",
                "tls.trusted-certificates",
                "tls.client-authorities",
                "encryption.vault.trusted-certificates",
                "security.oidc.trusted-certificates"
            })
    void theCheckRejectsAnEmptyFile(String setting) throws IOException {
        settings.putAll(Map.of(
                "encryption.vault.url",
                "https://127.0.0.1:1",
                "encryption.vault.token",
                "dummy",
                "security.oidc.issuer",
                "https://127.0.0.1:1",
                "security.oidc.audience",
                "millrace"));
        Path empty = Files.writeString(file(setting), "");
        ServerConfig config = config();

        assertThatThrownBy(() -> CertificateCheck.warnings(config))
                .isInstanceOf(StartException.class)
                .hasMessageContaining(empty.toString());
    }

    @Test
    void theCheckRejectsAnExpiredCertificateAndWarnsOfAForeignOne() throws IOException {
        Files.writeString(file("tls.trusted-certificates"), new TestAuthority("another").certificate());
        assertThat(CertificateCheck.warnings(config()))
                .singleElement()
                .asString()
                .contains("is rejected by peers");

        install(new TestAuthority("authority"), YEAR, Duration.ofSeconds(-5));
        assertThatThrownBy(() -> CertificateCheck.warnings(config())).hasMessageContaining("expired at");
    }

    private void install(TestAuthority authority, Duration age, Duration left) throws IOException {
        Files.writeString(file("tls.trusted-certificates"), authority.certificate());
        authority
                .certify("server", now.minus(age), now.plus(left))
                .write(file("tls.certificate"), file("tls.private-key"));
    }

    private Path file(String setting) {
        Path file = directory.resolve(setting);
        settings.put(setting, file.toString());
        return file;
    }

    private ServerConfig config() {
        return ConfigLoader.of(settings);
    }

    private CertificateReport report() throws IOException {
        try (SystemEnvironment environment = new SystemEnvironment();
                ServerCertificates certificates = new ServerCertificates(config(), environment, Runnable::run)) {
            return certificates.report();
        }
    }
}
