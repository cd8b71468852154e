package io.millrace.server.config;

import io.millrace.access.acl.PrincipalRules;
import io.millrace.common.env.TimeSource;
import io.millrace.common.tls.TlsFiles;
import io.millrace.common.tls.UnusableFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** Encryption; all three files or none. */
public record TlsConfig(
        @Setting(doc = "The certificate chain of this server.")
        Optional<Path> certificate,

        @Setting(doc = "The private key for the certificate, without a password.")
        Optional<Path> privateKey,

        @Setting(doc = "The CA certificates that are used to verify the servers' certificates.")
        Optional<Path> trustedCertificates,

        @Setting(
                doc = "Further CA certificates that verify only [clients](../operate/client-certificates.md), on"
                        + " the gRPC and Kafka ports. They never identify a server.")
        Optional<Path> clientAuthorities,

        @Setting(
                doc =
                        "Rules that [name client certificates as Kafka does](../operate/kafka-acls.md#certificates), in the"
                                + " syntax of its `ssl.principal.mapping.rules`. Without rules, a certificate is known by"
                                + " its URI or common name.")
        String principalMappingRules,

        @Setting(
                doc = "The age at which a connection stops accepting new requests and the peer opens a new one,"
                        + " so that no certificate remains in use long after it expires. Set it to less than the"
                        + " validity that certificates have left when they are renewed.",
                fallback = "1h")
        Duration maxConnectionAge) {

    public TlsConfig {
        boolean all = certificate.isPresent() && privateKey.isPresent() && trustedCertificates.isPresent();
        boolean none = certificate.isEmpty() && privateKey.isEmpty() && trustedCertificates.isEmpty();
        Check.that(
                all || none,
                certificate.isEmpty() ? "certificate" : privateKey.isEmpty() ? "private-key" : "trusted-certificates",
                "is not set but other tls files are; set certificate, private-key and trusted-certificates");
        Check.that(
                all || clientAuthorities.isEmpty(),
                "client-authorities",
                "needs TLS; set certificate, private-key and trusted-certificates");
        try {
            var unused = PrincipalRules.parse(principalMappingRules);
        } catch (IllegalArgumentException e) {
            throw new InvalidSetting("principal-mapping-rules", String.valueOf(e.getMessage()));
        }
        Check.between(Duration.ofSeconds(1), Duration.ofDays(30), "max-connection-age", maxConnectionAge);
    }

    public boolean isEnabled() {
        return certificate.isPresent();
    }

    /**
     * Reads the files; empty without TLS.
     *
     * @param machine its clock, by which others judge certificates too
     * @throws UnusableFileException when one cannot be used
     */
    public Optional<TlsFiles> open(TimeSource machine) throws UnusableFileException {
        return isEnabled()
                ? Optional.of(new TlsFiles(
                        new TlsFiles.Paths(certificate, privateKey, trustedCertificates), clientAuthorities, machine))
                : Optional.empty();
    }
}
