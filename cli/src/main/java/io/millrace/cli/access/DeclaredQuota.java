package io.millrace.cli.access;

import io.millrace.access.acl.KafkaUsers;
import io.millrace.cli.resource.Declarations;
import io.millrace.cli.resource.Differences;
import io.millrace.cli.resource.Lookups;
import io.millrace.cli.resource.Resource;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.AccessClient;
import io.millrace.client.ClientIdQuota;
import io.millrace.client.UserQuota;
import io.millrace.common.auth.Callers;
import io.millrace.common.metadata.Acls;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** The limits that resource files set or remove for one user or client ID. Those that no line names stay as they are. */
final class DeclaredQuota extends Resource {

    private static final List<String> OPTIONS = List.of("--write", "--read", "--connections", "--streams", "--groups");

    private final String owner;

    /** By option, where 0 stands for no limit. */
    private final Map<String, Long> wanted = new LinkedHashMap<>();

    private final BiConsumer<AccessClient, Function<String, OptionalLong>> alteration;

    private DeclaredQuota(String owner, BiConsumer<AccessClient, Function<String, OptionalLong>> alteration) {
        super("Quota of " + owner);
        this.owner = owner;
        this.alteration = alteration;
    }

    static void add(Declarations files, UserQuota change) {
        files.changed(
                        DeclaredQuota.class,
                        owner(change),
                        owner -> new DeclaredQuota(
                                owner,
                                (access, limit) -> access.alterQuota(new UserQuota(
                                        change.user(),
                                        limit.apply("--write"),
                                        limit.apply("--read"),
                                        limit.apply("--connections"),
                                        limit.apply("--streams"),
                                        limit.apply("--groups")))))
                .wanted
                .putAll(limits(change));
    }

    static void add(Declarations files, ClientIdQuota change) {
        files.changed(
                        DeclaredQuota.class,
                        owner(change),
                        owner -> new DeclaredQuota(
                                owner,
                                (access, limit) -> access.alterClientIdQuota(new ClientIdQuota(
                                        change.user(),
                                        change.defaultUser(),
                                        change.clientId(),
                                        limit.apply("--write"),
                                        limit.apply("--read")))))
                .wanted
                .putAll(limits(change));
    }

    /** Returns the limits of all quotas of a cluster, by owner and option. */
    static Map<String, Map<String, Long>> list(AccessClient access) {
        Map<String, Map<String, Long>> all = new HashMap<>();
        access.quotas().forEach(quota -> all.put(owner(quota), limits(quota)));
        access.clientIdQuotas().forEach(quota -> all.put(owner(quota), limits(quota)));
        return all;
    }

    private static String owner(UserQuota quota) {
        return quota.user().map(DeclaredQuota::identity).orElse("the default user");
    }

    private static String owner(ClientIdQuota quota) {
        return quota.clientId().map(id -> "client ID '" + id + "'").orElse("the default client ID") + " of "
                + quota.user()
                        .map(DeclaredQuota::identity)
                        .orElse(quota.defaultUser() ? "the default user" : "all users");
    }

    private static String identity(String user) {
        return KafkaUsers.identity(user)
                .filter(identity -> !identity.equals(Acls.WILDCARD) && !identity.startsWith(Callers.GROUP))
                .orElseThrow(() ->
                        CommandFailure.usage("'" + user + "' does not name one user; name a user, or use --default"));
    }

    private static Map<String, Long> limits(UserQuota it) {
        return limits(
                it.writeBytesPerSecond(),
                it.readBytesPerSecond(),
                it.maxConnections(),
                it.maxStreams(),
                it.maxGroups());
    }

    private static Map<String, Long> limits(ClientIdQuota it) {
        return limits(it.writeBytesPerSecond(), it.readBytesPerSecond());
    }

    private static Map<String, Long> limits(OptionalLong... values) {
        Map<String, Long> limits = new LinkedHashMap<>();
        for (int i = 0; i < values.length; i++) {
            String option = OPTIONS.get(i);
            values[i].ifPresent(value -> limits.put(option, value));
        }
        return limits;
    }

    @Override
    public Stage stage() {
        return Stage.QUOTAS;
    }

    @Override
    public void compare(Lookups lookups, Differences all) {
        Map<String, Long> present = AccessLists.of(lookups).quota(owner);
        wanted.keySet()
                .forEach(option -> all.of(
                        option,
                        wanted,
                        present,
                        limits -> Optional.ofNullable(limits.get(option)).filter(it -> it != 0)));
        all.applyWith(() -> {
            alteration.accept(
                    lookups.cluster().access(),
                    option -> wanted.containsKey(option) ? OptionalLong.of(wanted.get(option)) : OptionalLong.empty());
            present.putAll(wanted);
        });
    }
}
