package io.millrace.cli.backup;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.millrace.backup.TierComparison;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.live.ServerList;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.server.ServersOptions;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.node.tier.TierOwners;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Place;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ClusterStatusRequest;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.api.v1.GroupStatus;
import io.millrace.proto.api.v1.NodeStatus;
import io.millrace.proto.internal.v1.ListObjectsRequest;
import io.millrace.proto.internal.v1.ListObjectsResponse;
import io.millrace.proto.internal.v1.TierServiceGrpc;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.grpc.ServerChannels;
import io.millrace.server.tier.TierConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace tier check}. */
@Command(
        name = "check",
        description = "Compare the objects that the cluster expects with those in the tier.",
        footer = {
            "",
            "The command changes nothing. It exits with 1 if an object is missing or corrupt. It also lists unused objects of this "
                    + "cluster, which only cost space. It needs the settings of any node, and the credentials of the tier.",
            "",
            "Examples:",
            "  millrace tier check --config /etc/millrace/millrace.yaml",
            "  millrace tier check --read --config /etc/millrace/millrace.yaml"
        })
public final class TierCheckCommand implements Callable<Integer> {
    private static final long TIMEOUT_SECONDS = 30;

    private final CommandContext context;

    @Mixin
    private final ServersOptions cluster = new ServersOptions();

    @Mixin
    private final OutputOption output;

    @Option(
            names = "--read",
            description = "Download every object and verify its hashes, instead of comparing only its size.")
    private boolean read;

    /** Creates the command. */
    public TierCheckCommand(CommandContext context) {
        this.context = context;
        output = new OutputOption(context);
    }

    @Override
    public Integer call() {
        ServerConfig config = cluster.load();
        Place place = config.tier()
                .place()
                .orElseThrow(() -> CommandFailure.refused("the settings have no tier.place; use those of a node"));
        ExecutorService callbacks = Executors.newCachedThreadPool(DaemonThreads.numbered("millrace-tier-check-"));
        try (ServerChannels channels = ServerChannels.ofCommand(config, context.environment(), callbacks);
                TierConnection tier =
                        new TierConnection(place, context.environment().random("tier"))) {
            ServerList servers = new ServerList(config, cluster.endpoints(), channels);
            ClusterStatusResponse status = servers.atOne(server -> AdminServiceGrpc.newBlockingStub(server)
                    .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .clusterStatus(ClusterStatusRequest.getDefaultInstance()));
            String id = status.getClusterId();
            TierOwners owners = TierOwners.usedBy(tier.store(), id);
            TierComparison found = TierComparison.of(
                    tier.store(),
                    owners,
                    id,
                    () -> rows(status, channels),
                    row -> owners.acceptsSubstitute(id, row),
                    stream -> Optional.empty(),
                    read);
            int printed = output.print(json(found), () -> lines(found));
            return found.faults().isEmpty() ? printed : ExitCode.REFUSED;
        } catch (ObjectStoreException e) {
            throw CommandFailure.refused(String.valueOf(e.getMessage()));
        } finally {
            callbacks.shutdownNow();
        }
    }

    /** Asks the leaders, because a follower may not know the newest objects yet. */
    private static List<ObjectRow> rows(ClusterStatusResponse status, ServerChannels channels) {
        List<ObjectRow> rows = new ArrayList<>();
        for (GroupStatus group : status.getGroupsList()) {
            NodeStatus leader = status.getNodesList().stream()
                    .filter(node -> node.getNodeId().equals(group.getLeader()))
                    .findFirst()
                    .orElseThrow(
                            () -> CommandFailure.refused("group " + group.getGroup() + " has no leader; try again"));
            ByteString continuation = ByteString.EMPTY;
            do {
                ListObjectsResponse page;
                try {
                    page = TierServiceGrpc.newBlockingStub(channels.to(leader.getEndpoint()))
                            .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                            .listObjects(ListObjectsRequest.newBuilder()
                                    .setGroup(group.getGroup())
                                    .setContinuation(continuation)
                                    .build());
                } catch (StatusRuntimeException e) {
                    throw CommandFailure.refused("node " + leader.getNodeId() + " cannot list its objects: "
                            + GrpcErrors.fromStatus(e).getMessage());
                }
                rows.addAll(page.getObjectsList());
                continuation = page.getContinuation();
            } while (!continuation.isEmpty());
        }
        return rows;
    }

    private static Map<String, Object> json(TierComparison found) {
        Map<String, Object> json = Json.object();
        json.put("objects", found.objects());
        json.put("bytes", found.bytes());
        json.put("faults", found.faults());
        json.put("unused", found.unused());
        return json;
    }

    private static List<String> lines(TierComparison found) {
        List<String> lines = new ArrayList<>(found.faults());
        found.unused().forEach(key -> lines.add("The object " + key + " is unused."));
        lines.add("Checked " + Human.count(found.objects(), "object") + " with " + Human.bytes(found.bytes()) + ": "
                + found.faults().size() + " missing or corrupt, "
                + found.unused().size() + " unused.");
        return lines;
    }
}
