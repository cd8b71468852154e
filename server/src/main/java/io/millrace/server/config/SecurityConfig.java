package io.millrace.server.config;

import java.util.List;

/** Who may call, and what seals secrets. */
public record SecurityConfig(
        @Setting(
                doc =
                        "Calls on the gRPC port that do not prove who makes them. `required`: refused. `report`: served, counted in"
                                + " `millrace_anonymous_calls_total` and logged. `optional`: served. `automatic`: `optional` where only"
                                + " this machine reaches the port, `report` in a cluster that a version without authentication made, else `required`.",
                fallback = "automatic",
                live = true)
        Authentication authentication,

        @Setting(
                doc =
                        "Policies of streams and consumers (PutResourcePolicy). `report`: what they deny is served, counted in"
                                + " `millrace_resource_policy_denials_total` and logged. `enforce`: it is refused.",
                fallback = "report",
                live = true)
        ResourcePolicyRule resourcePolicies,

        @Setting(
                doc =
                        "Texts, each at least 16 characters, that make the keys which seal the secrets of access keys in logs and"
                                + " back-ups; the same on all servers. The first seals, all open. Empty: `cluster.secret` does it; without that"
                                + " too, a key that everybody knows.",
                live = true)
        List<Secret> sealingKeys,

        @Setting(
                doc =
                        "Show hot partition keys as they are in metrics, which need no sign-in. Otherwise the labels are keyed hashes.",
                fallback = "false")
        boolean partitionKeysInMetrics,

        OidcConfig oidc) {

    public SecurityConfig {
        sealingKeys = List.copyOf(sealingKeys);
        Check.that(
                sealingKeys.stream().allMatch(key -> key.value().length() >= ClusterConfig.SHORTEST_SECRET),
                "sealing-keys",
                "has an element of fewer than " + ClusterConfig.SHORTEST_SECRET + " characters; take a longer one");
    }
}
