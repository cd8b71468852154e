package io.millrace.server.config;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Who may call, and what seals secrets. */
public record SecurityConfig(
        @Setting(
                doc = "Determines how unauthenticated requests on the gRPC port are handled. `required` rejects"
                        + " them. `report` serves them, logs them and counts them in"
                        + " `millrace_anonymous_calls_total`. `optional` serves them. `automatic` means `optional`"
                        + " if the port is reachable only from this machine, `report` in a cluster that was created"
                        + " by a version without authentication, and `required` otherwise. A new or restored server"
                        + " whose port is reachable only from this machine does not start with `automatic`.",
                fallback = "automatic",
                live = true)
        Authentication authentication,

        @Setting(
                doc = "Determines whether the policies of streams, consumers and queues are enforced. `enforce` rejects"
                        + " requests that a policy denies. `report` serves them, logs them and counts them in"
                        + " `millrace_resource_policy_denials_total`.",
                fallback = "enforce",
                live = true)
        ResourcePolicyRule resourcePolicies,

        @Setting(
                doc = "Passphrases of at least 16 characters each, from which the keys that encrypt access key"
                        + " secrets in logs and backups are derived. The list must be the same on all servers. The"
                        + " first passphrase is used to encrypt, and all of them can decrypt. If the list is empty,"
                        + " `cluster.secret` is used. If that is not set either, a publicly known key is used.",
                live = true)
        List<Secret> sealingKeys,

        @Setting(
                doc = "If `true`, hot partition keys appear in plain text in metrics, which are served without"
                        + " authentication. Otherwise, the labels contain keyed hashes.",
                fallback = "false")
        boolean partitionKeysInMetrics,

        @Setting(
                doc = "The longest life of [temporary credentials](../operate/roles.md), from 10s to 12h.",
                fallback = "1h")
        Duration maxRoleSession,

        OidcConfig oidc,
        Map<String, IssuerConfig> issuers) {

    private static final Set<String> PUBLIC_ISSUERS =
            Set.of("token.actions.githubusercontent.com", "gitlab.com", "accounts.google.com", "app.terraform.io");

    public SecurityConfig {
        sealingKeys = List.copyOf(sealingKeys);
        issuers = Collections.unmodifiableMap(new TreeMap<>(issuers));
        checkDistinct(oidc, issuers);
        checkLimited("oidc", oidc);
        issuers.forEach((name, issuer) -> checkLimited("issuers." + name, issuer));
        Check.between(Duration.ofSeconds(10), Duration.ofHours(12), "max-role-session", maxRoleSession);
        Check.that(
                sealingKeys.stream().allMatch(key -> key.value().length() >= ClusterConfig.SHORTEST_SECRET),
                "sealing-keys",
                "has an element of fewer than " + ClusterConfig.SHORTEST_SECRET + " characters; use a longer one");
    }

    private static void checkLimited(String section, TokenSettings settings) {
        Check.that(
                !PUBLIC_ISSUERS.contains(settings.issuerName())
                        || !settings.requiredClaims().isEmpty(),
                section + ".required-claims",
                "is empty, but anybody can get a token from " + settings.issuer()
                        + ", and with it whatever is allowed to all callers; list the claims of your own tokens, or"
                        + " sub=* to accept all");
    }

    /** An identity joins the issuer and a name with a slash, so an issuer could name the callers of one whose URL continues its own. */
    private static void checkDistinct(OidcConfig oidc, Map<String, IssuerConfig> issuers) {
        List<TokenSettings> earlier = new ArrayList<>(oidc.isEnabled() ? List.of(oidc) : List.of());
        issuers.forEach((name, issuer) -> {
            for (TokenSettings other : earlier) {
                String one = issuer.issuerName() + "/";
                String two = other.issuerName() + "/";
                Check.that(
                        !one.startsWith(two) && !two.startsWith(one),
                        "issuers." + name + ".issuer",
                        "'" + issuer.issuer() + "' overlaps with '" + other.issuer()
                                + "', so their callers could have the same identity; remove one of them");
            }
            earlier.add(issuer);
        });
    }
}
