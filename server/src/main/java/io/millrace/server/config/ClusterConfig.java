package io.millrace.server.config;

import io.millrace.common.id.NodeId;
import io.millrace.common.text.DurationText;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The cluster, the same on all its servers. */
public record ClusterConfig(
        @Setting(
                doc = "The name of the cluster, consisting of 1 to 64 letters, digits, `_`, `.` or `-`.",
                fallback = "millrace")
        String name,

        @Setting(
                doc = "A shared secret of at least 16 characters that grants access to the internal services."
                        + " Only the servers of the cluster may know it. It is required if a server is reachable"
                        + " from other machines.")
        Secret secret,

        @Setting(
                doc = "Further secrets that this server accepts from others, and with which it opens what they"
                        + " have sealed. Set them only while you [rotate the cluster"
                        + " secret](../operate/rotate-secrets.md).")
        List<Secret> acceptedSecrets,

        @Setting(
                doc = "The 1, 3 or 5 controllers, each in the form `id@host:grpcPort:raftPort`. If the list is"
                        + " empty, this server is the only controller.")
        List<ControllerAddress> controllers,

        @Setting(
                doc = "The number of replicas of each group, either 1 or 3. Each replica is placed in a"
                        + " different zone. If it is not set, it is 3, or 1 for a server that stores records and has no"
                        + " `cluster.controllers`. If it rises, existing groups [gain"
                        + " replicas](../operate/operate.md#grow-from-one-server-to-three). A cluster with several"
                        + " controllers and one replica is unhealthy.")
        Optional<Integer> replicationFactor,

        @Setting(
                doc = "The number of replica groups for every three nodes. If it is not set, each node with at least"
                        + " four cores adds one group, so that it can lead one, and three smaller nodes share one"
                        + " group. Fewer groups make a light load cheaper. If you lower the value, the balancer"
                        + " empties and deletes groups. See [Placement](../operate/placement.md).")
        Optional<Integer> groupsPerThreeNodes,

        @Setting(
                doc = "How long a node must be silent before its replicas are [rebuilt on other"
                        + " nodes](placement.md#dead-nodes). With `0s`, they never are.",
                fallback = "30m")
        Duration replaceAfter,

        @Setting(
                doc =
                        "Lets a majority of empty controllers found a new cluster although the others do not respond. Use it"
                                + " only for a first start, and remove it afterward: if a silent controller has data, the others"
                                + " found a second, empty cluster beside it.",
                fallback = "false")
        boolean bootstrap) {

    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9_.-]{1,64}");
    static final int SHORTEST_SECRET = 16;
    private static final int MAX_GROUPS = 300;

    public ClusterConfig {
        controllers = List.copyOf(controllers);
        acceptedSecrets = List.copyOf(acceptedSecrets);
        Check.that(
                NAME.matcher(name).matches(),
                "name",
                "'" + name + "' must consist of 1 to 64 letters, digits, '_', '.' or '-'");
        Check.that(
                secret.isEmpty() || secret.value().length() >= SHORTEST_SECRET,
                "secret",
                "has fewer than " + SHORTEST_SECRET + " characters; use a longer one");
        Check.that(
                acceptedSecrets.stream().allMatch(other -> other.value().length() >= SHORTEST_SECRET),
                "accepted-secrets",
                "has an element of fewer than " + SHORTEST_SECRET + " characters; use a longer one");
        Check.that(
                acceptedSecrets.isEmpty() || !secret.isEmpty(),
                "accepted-secrets",
                "needs cluster.secret, which is the one that this server sends; set it too");
        int count = controllers.size();
        Check.that(
                count == 0 || count == 1 || count == 3 || count == 5,
                "controllers",
                count + " controllers cannot form a useful majority; list 1, 3 or 5");
        Check.that(
                new HashSet<NodeId>(controllers.stream()
                                        .map(ControllerAddress::id)
                                        .toList())
                                .size()
                        == count,
                "controllers",
                "contains a duplicate ID: " + controllers);
        replicationFactor.ifPresent(replicas -> Check.that(
                replicas == 1 || replicas == 3, "replication-factor", replicas + " is not supported; use 1 or 3"));
        groupsPerThreeNodes.ifPresent(groups -> Check.between(1, MAX_GROUPS, "groups-per-three-nodes", groups));
        Check.that(
                replaceAfter.isZero()
                        || (replaceAfter.compareTo(Duration.ofSeconds(10)) >= 0
                                && replaceAfter.compareTo(Duration.ofDays(365)) <= 0),
                "replace-after",
                DurationText.format(replaceAfter) + " is not between 10s and 365d; use a value in that range, or 0s");
    }

    /** Returns the secret that this server sends, followed by the others that it accepts. */
    public List<Secret> secrets() {
        return Stream.concat(Stream.of(secret), acceptedSecrets.stream()).toList();
    }

    /** Returns the number of replicas. In a {@link ServerConfig}, only a single server is without a replication factor. */
    public int replicas() {
        return replicationFactor.orElse(1);
    }

    ClusterConfig with(List<ControllerAddress> others, Optional<Integer> replicas) {
        return new ClusterConfig(
                name, secret, acceptedSecrets, others, replicas, groupsPerThreeNodes, replaceAfter, bootstrap);
    }
}
