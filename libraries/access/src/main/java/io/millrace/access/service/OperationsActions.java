package io.millrace.access.service;

import static io.millrace.access.service.Call.call;
import static io.millrace.access.service.Call.harmless;

import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.ResourceNames.Namesake;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.OperationsServiceGrpc;
import io.millrace.proto.api.v1.PurgeStreamRequest;
import io.millrace.proto.api.v1.UndeleteStreamRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Declares OperationsService: nodes, upgrades and deleted streams. */
final class OperationsActions {

    private static final String UNDELETE = "millrace:UndeleteStream";
    private static final String PURGE = "millrace:PurgeStream";
    private static final String CREATE = "kinesis:CreateStream";
    private static final String DELETE = "kinesis:DeleteStream";
    private static final String SUBSCRIBE = "kinesis:SubscribeToShard";

    static final PublicService SERVICE = new PublicService(
            OperationsServiceGrpc.getServiceDescriptor(),
            Handler.CONTROLLER,
            harmless(OperationsServiceGrpc.getListDeletedStreamsMethod())
                    .needs("millrace:ListDeletedStreams", (it, names) -> "*")
                    .routine(),
            call(OperationsServiceGrpc.getUndeleteStreamMethod(), Effect.READS)
                    .affectingThoseOf(OperationsActions::renamed)
                    .needsComputed(
                            List.of(UNDELETE, CREATE, IndirectPermissions.READ_SOURCE, SUBSCRIBE),
                            OperationsActions::undelete)
                    .needsToTakeName(OperationsActions::newName)
                    .logs("stream_name stream_uid new_name"),
            call(OperationsServiceGrpc.getPurgeStreamMethod(), Effect.DESTROYS)
                    .needsComputed(List.of(PURGE, DELETE), OperationsActions::purge)
                    .logs("stream_name stream_uid"),
            harmless(OperationsServiceGrpc.getListNodesMethod())
                    .needs("millrace:ListNodes", (it, names) -> names.node("*"))
                    .routine(),
            harmless(OperationsServiceGrpc.getDrainNodeMethod())
                    .needs("millrace:DrainNode", (it, names) -> names.node(it.getNodeId()))
                    .logs("node_id cancel"),
            harmless(OperationsServiceGrpc.getRemoveNodeMethod())
                    .needs("millrace:RemoveNode", (it, names) -> names.node(it.getNodeId()))
                    .logs("node_id"),
            harmless(OperationsServiceGrpc.getCanStopNodeMethod())
                    .needs("millrace:CanStopNode", (it, names) -> names.node(it.getNodeId()))
                    .logs("node_id claim")
                    .routine(),
            harmless(OperationsServiceGrpc.getDescribeControllersMethod())
                    .needsOnCluster("millrace:ClusterStatus")
                    .routine(),
            harmless(OperationsServiceGrpc.getDescribeTierMethod())
                    .needsOnCluster("millrace:ClusterStatus")
                    .routine(),
            harmless(OperationsServiceGrpc.getDescribeBalanceMethod())
                    .needsOnCluster("millrace:ClusterStatus")
                    .routine(),
            harmless(OperationsServiceGrpc.getPauseBalancerMethod())
                    .needsOnCluster("millrace:BalanceCluster")
                    .logs("paused"),
            harmless(OperationsServiceGrpc.getMovePartitionMethod())
                    .needsOnCluster("millrace:BalanceCluster")
                    .logs("stream_name partition to_group"),
            harmless(OperationsServiceGrpc.getAdoptTierMethod())
                    .needsOnCluster("millrace:AdoptTier")
                    .logs("force"),
            harmless(OperationsServiceGrpc.getFinalizeUpgradeMethod()).needsOnCluster("millrace:FinalizeUpgrade"));

    private OperationsActions() {}

    /** Another name takes the records away from the rules for the old one, so the caller must be able to read them there. */
    private static List<Permission> undelete(UndeleteStreamRequest request, ResourceNames names) {
        String old = request.getStreamName();
        String name = newName(request);
        List<Permission> needed = new ArrayList<>(
                List.of(new Permission(UNDELETE, names.stream(old)), new Permission(CREATE, names.stream(name))));
        if (!name.equals(old)) {
            needed.add(new Permission(IndirectPermissions.READ_SOURCE, names.stream(old)));
            needed.add(Permission.unlessDenied(SUBSCRIBE, names.stream(old)));
            needed.add(Permission.unlessDenied(CREATE, names.stream(old)));
        }
        // Without a UID, the controller accepts the call only if exactly one deleted stream had the name.
        boolean onlyDeleted = request.getStreamUid() == 0
                && names.lookup().namesakes(old).stream().anyMatch(Namesake::isDeleted);
        return IndirectPermissions.onDeleted(
                        needed,
                        candidates(old, request.getStreamUid(), names).filter(it -> it.isDeleted() || !onlyDeleted))
                .stream()
                .distinct()
                .toList();
    }

    private static List<Permission> purge(PurgeStreamRequest request, ResourceNames names) {
        String arn = names.stream(request.getStreamName());
        return IndirectPermissions.onDeleted(
                List.of(new Permission(PURGE, arn), Permission.unlessDenied(DELETE, arn)),
                candidates(request.getStreamName(), request.getStreamUid(), names));
    }

    /** The stream that has the name is one too, because this server may not have learned of its deletion yet. */
    private static Stream<Namesake> candidates(String name, long uid, ResourceNames names) {
        return names.lookup().namesakes(name).stream().filter(stream -> uid == 0 || stream.uid() == uid);
    }

    private static String newName(UndeleteStreamRequest request) {
        return request.getNewName().isEmpty() ? request.getStreamName() : request.getNewName();
    }

    private static List<Permission> renamed(
            UndeleteStreamRequest request, ResourceNames names, List<Permission> needed) {
        String old = request.getStreamName();
        return newName(request).equals(old)
                ? List.of()
                : needed.stream()
                        .filter(own -> own.resource().equals(names.stream(old)))
                        .toList();
    }
}
