package io.millrace.server.config;

import java.nio.file.Path;
import java.util.Optional;

/** The settings by which the tokens of one issuer are verified and read. {@link OidcConfig} describes them. */
public sealed interface TokenSettings permits OidcConfig, IssuerConfig {
    String issuer();

    String audience();

    String jwks();

    Optional<Path> trustedCertificates();

    String nameClaim();

    String groupsClaim();

    String audienceClaim();

    Optional<Path> tokenFile();

    boolean mapToUsers();

    /** Returns the issuer without its scheme, as it appears in identities. */
    default String issuerName() {
        return issuer().replaceFirst("https?://", "").replaceFirst("/$", "");
    }
}
