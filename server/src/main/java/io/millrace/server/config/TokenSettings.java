package io.millrace.server.config;

import io.millrace.common.auth.Callers;
import java.nio.file.Path;
import java.util.List;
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

    List<String> requiredClaims();

    /** Returns the issuer without its scheme, as it appears in identities. */
    default String issuerName() {
        return Callers.issuerName(issuer());
    }
}
