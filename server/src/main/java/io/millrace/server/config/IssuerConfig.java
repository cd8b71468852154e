package io.millrace.server.config;

import io.millrace.access.policy.RequiredClaims;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** A further issuer of tokens, beside the provider of {@link OidcConfig}. */
public record IssuerConfig(
        @Setting(
                doc =
                        "The URL of a [further issuer](../operate/identity-providers.md#several-issuers) of tokens. NAME consists of"
                                + " lowercase letters and digits, and the issuer's groups are known as `group/NAME:GROUP`.")
        String issuer,

        @Setting(doc = "As `security.oidc.audience`.") String audience,

        @Setting(doc = "As `security.oidc.jwks`.") String jwks,

        @Setting(doc = "As `security.oidc.trusted-certificates`.")
        Optional<Path> trustedCertificates,

        @Setting(doc = "As `security.oidc.name-claim`.", fallback = "sub")
        String nameClaim,

        @Setting(doc = "As `security.oidc.groups-claim`.", fallback = "groups")
        String groupsClaim,

        @Setting(doc = "As `security.oidc.audience-claim`.", fallback = "aud")
        String audienceClaim,

        @Setting(doc = "As `security.oidc.token-file`.") Optional<Path> tokenFile,

        @Setting(doc = "As `security.oidc.map-to-users`.", fallback = "false")
        boolean mapToUsers,

        @Setting(doc = "As `security.oidc.required-claims`.")
        List<String> requiredClaims)
        implements TokenSettings {
    public IssuerConfig {
        Check.that(!issuer.isEmpty(), "issuer", "is not set; specify the URL that the tokens have in 'iss'");
        check(issuer, audience, jwks, nameClaim, groupsClaim, audienceClaim);
        requiredClaims = checkedClaims(requiredClaims);
    }

    static List<String> checkedClaims(List<String> entries) {
        try {
            var unused = RequiredClaims.parse(entries);
        } catch (IllegalArgumentException e) {
            Check.that(false, "required-claims", String.valueOf(e.getMessage()));
        }
        return List.copyOf(entries);
    }

    static void check(
            String issuer, String audience, String jwks, String nameClaim, String groupsClaim, String audienceClaim) {
        Check.that(
                issuer.isEmpty() || !audience.isEmpty(),
                "audience",
                "is not set, so tokens issued for other services would grant access to this cluster; specify"
                        + " the 'aud' value of this cluster's tokens");
        checkUrl("issuer", issuer);
        checkUrl("jwks", jwks);
        Check.that(!nameClaim.isBlank(), "name-claim", "is empty; name a claim, such as sub");
        Check.that(!groupsClaim.isBlank(), "groups-claim", "is empty; name a claim, such as groups");
        Check.that(!audienceClaim.isBlank(), "audience-claim", "is empty; name a claim, such as aud");
    }

    private static void checkUrl(String key, String url) {
        Check.that(
                url.isEmpty() || Urls.isHttp(url),
                key,
                "'" + url + "' is not a URL like https://login.example.com/realms/shop");
    }
}
