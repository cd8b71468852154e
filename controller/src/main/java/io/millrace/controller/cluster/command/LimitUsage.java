package io.millrace.controller.cluster.command;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.delivery.Schemas;
import io.millrace.common.function.Functions;
import io.millrace.common.metadata.Definitions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.queue.Queues;
import io.millrace.controller.access.command.AccessHandlers;
import io.millrace.controller.access.command.AccountHandlers;
import io.millrace.controller.access.command.AclCommands;
import io.millrace.controller.access.command.QuotaCommands;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Rules;
import io.millrace.controller.queue.command.QueueHandlers;
import java.util.List;

/**
 * How much of a cluster-wide limit is in use.
 *
 * @param limit the name of the limit, which is that of its setting if it has one
 */
public record LimitUsage(String limit, long used, long max) {

    /** Returns the usage of every cluster-wide limit that metadata commands are checked against. */
    public static List<LimitUsage> of(MetadataImage image, Quotas quotas, long nowMillis) {
        long endedSessions = image.access().endedSessions().values().stream()
                .filter(session -> session.getExpiresMillis() >= nowMillis)
                .count();
        return List.of(
                new LimitUsage("shards-per-cluster", Rules.committedShards(image), quotas.shardsPerCluster()),
                new LimitUsage("streams-creating", Rules.creatingCount(image), quotas.streamsCreating()),
                new LimitUsage("on-demand-streams", image.onDemandStreamCount(), quotas.onDemandStreams()),
                new LimitUsage("deliveries", count(image, Deliveries.KIND), Definitions.MAX_OF_A_KIND),
                new LimitUsage("functions", count(image, Functions.KIND), Definitions.MAX_OF_A_KIND),
                new LimitUsage("schemas", count(image, Schemas.KIND), Definitions.MAX_OF_A_KIND),
                new LimitUsage("queues", count(image, Queues.KIND), QueueHandlers.MAX_QUEUES),
                new LimitUsage("identities", image.access().identities().size(), AccessHandlers.MAX),
                new LimitUsage("policies", image.access().policies().size(), AccessHandlers.MAX),
                new LimitUsage("acls", image.access().acls().size(), AclCommands.MAX_ACLS),
                new LimitUsage("quotas", image.access().quotas().size(), QuotaCommands.MAX_QUOTAS),
                new LimitUsage("access-keys", image.accessKeys().size(), AccountHandlers.MAX_KEYS),
                new LimitUsage("ended-sessions", endedSessions, AccessHandlers.MAX_SESSIONS));
    }

    /** Returns how much of the limit is in use, rounded down. */
    public long percent() {
        return used * 100 / Math.max(1, max);
    }

    private static int count(MetadataImage image, String kind) {
        return image.definitions().of(kind).size();
    }
}
