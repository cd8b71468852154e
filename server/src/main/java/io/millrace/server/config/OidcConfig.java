package io.millrace.server.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The identity provider whose tokens prove who calls. */
public record OidcConfig(
        @Setting(
                doc = "The URL of an OpenID Connect provider, as it appears in the `iss` claim of its tokens. A"
                        + " caller that presents such a token on the gRPC port is identified as"
                        + " `oidc/URL-WITHOUT-SCHEME/NAME`. If it is not set, tokens do not authenticate callers.")
        String issuer,

        @Setting(
                doc = "The value that the `aud` claim of tokens for this cluster must contain. It is required"
                        + " if `issuer` is set.")
        String audience,

        @Setting(
                doc = "The URL of the provider's signing keys. By default, it is read from"
                        + " `ISSUER/.well-known/openid-configuration`. The keys are fetched every 5 minutes, and"
                        + " whenever a token refers to an unknown key.")
        String jwks,

        @Setting(
                doc = "The CA certificates that are used to verify the provider's certificate, in PEM format."
                        + " The default is the Java trust store.")
        Optional<Path> trustedCertificates,

        @Setting(doc = "The claim that contains the caller's name.", fallback = "sub")
        String nameClaim,

        @Setting(
                doc = "The claim that contains the caller's groups, as a string or a list of strings. The"
                        + " policies of `group/NAME` apply to the members of NAME.",
                fallback = "groups")
        String groupsClaim,

        @Setting(
                doc = "The claim that must contain `audience`, such as `client_id` if tokens have no `aud`.",
                fallback = "aud")
        String audienceClaim,

        @Setting(
                doc = "A file with a bearer token that the server sends when it fetches the provider's signing"
                        + " keys. It is read each time.")
        Optional<Path> tokenFile,

        @Setting(
                doc = "If `true`, a caller is identified as `user/NAME`, so the provider can act as any user"
                        + " except `admin`.",
                fallback = "false")
        boolean mapToUsers,

        @Setting(
                doc =
                        "[Claims](../operate/identity-providers.md#issuers-that-serve-everybody) that every token must have, each as"
                                + " `CLAIM=VALUE`. A value can contain the wildcards `*` and `?`. If a claim is listed several"
                                + " times, one of its values must match.")
        List<String> requiredClaims,

        @Setting(
                doc =
                        "The client ID of the [console](../operate/console-setup.md#sign-in-at-an-identity-provider) at the"
                                + " provider. If it is set, users sign in to the console through the provider. Otherwise,"
                                + " they need an access key.")
        String clientId,

        @Setting(
                doc = "The client secret that the provider issued for `client-id`. Leave it empty for a public"
                        + " client.")
        Secret clientSecret,

        @Setting(
                doc = "The scopes that the console requests. Some providers return a user's groups only if the"
                        + " `groups` scope is requested.",
                fallback = "openid, profile, email")
        List<String> scopes)
        implements TokenSettings {

    public OidcConfig {
        scopes = List.copyOf(scopes);
        requiredClaims = IssuerConfig.checkedClaims(requiredClaims);
        Check.that(
                !issuer.isEmpty()
                        || (audience.isEmpty()
                                && jwks.isEmpty()
                                && trustedCertificates.isEmpty()
                                && tokenFile.isEmpty()
                                && !mapToUsers
                                && requiredClaims.isEmpty()
                                && clientId.isEmpty()),
                "issuer",
                "is not set but other settings of security.oidc are; specify the provider's URL");
        IssuerConfig.check(issuer, audience, jwks, nameClaim, groupsClaim, audienceClaim);
        Check.that(
                clientSecret.isEmpty() || !clientId.isEmpty(),
                "client-id",
                "is not set but client-secret is; specify the console's client ID at the provider");
        Check.that(
                scopes.contains("openid"),
                "scopes",
                "does not include 'openid', which the provider needs to identify the user");
    }

    public boolean isEnabled() {
        return !issuer.isEmpty();
    }
}
