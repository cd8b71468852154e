package io.millrace.access.service;

import static io.millrace.access.service.ActionRules.rule;

import com.google.protobuf.Message;
import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.ResourceNames.Namesake;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.CanStopNodeRequest;
import io.millrace.proto.api.v1.DrainNodeRequest;
import io.millrace.proto.api.v1.OperationsServiceGrpc;
import io.millrace.proto.api.v1.PurgeStreamRequest;
import io.millrace.proto.api.v1.RemoveNodeRequest;
import io.millrace.proto.api.v1.UndeleteStreamRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Declares OperationsService: nodes, upgrades and deleted streams. */
final class OperationsActions {

    private static final String UNDELETE = "millrace:UndeleteStream";
    private static final String PURGE = "millrace:PurgeStream";
    private static final String CREATE = "kinesis:CreateStream";
    private static final String DELETE = "kinesis:DeleteStream";
    private static final String SUBSCRIBE = "kinesis:SubscribeToShard";

    private static final List<ActionRule<?>> RULES = List.of(
            rule("ListDeletedStreams", "millrace:ListDeletedStreams", (request, names) -> "*"),
            QueueRules.computed(
                    "UndeleteStream",
                    List.of(
                            UNDELETE,
                            CREATE,
                            IndirectPermissions.READ_SOURCE,
                            SUBSCRIBE,
                            "firehose:CreateDeliveryStream"),
                    OperationsActions::undelete),
            QueueRules.computed("PurgeStream", List.of(PURGE, DELETE), OperationsActions::purge),
            rule("ListNodes", "millrace:ListNodes", (request, names) -> names.node("*")),
            node("DrainNode", "millrace:DrainNode", DrainNodeRequest::getNodeId),
            node("RemoveNode", "millrace:RemoveNode", RemoveNodeRequest::getNodeId),
            node("CanStopNode", "millrace:CanStopNode", CanStopNodeRequest::getNodeId),
            rule("DescribeControllers", "millrace:ClusterStatus", (request, names) -> names.cluster()),
            rule("DescribeTier", "millrace:ClusterStatus", (request, names) -> names.cluster()),
            rule("DescribeBalance", "millrace:ClusterStatus", (request, names) -> names.cluster()),
            rule("PauseBalancer", "millrace:BalanceCluster", (request, names) -> names.cluster()),
            rule("MovePartition", "millrace:BalanceCluster", (request, names) -> names.cluster()),
            rule("AdoptTier", "millrace:AdoptTier", (request, names) -> names.cluster()),
            rule("FinalizeUpgrade", "millrace:FinalizeUpgrade", (request, names) -> names.cluster()));

    static final PublicService SERVICE =
            new PublicService(OperationsServiceGrpc.getServiceDescriptor(), Handler.CONTROLLER, RULES);

    private OperationsActions() {}

    private static <M extends Message> ActionRule<M> node(String method, String action, Function<M, String> name) {
        return rule(method, action, (request, names) -> names.node(name.apply(request)));
    }

    /** Another name takes the records away from the rules for the old one, so the caller must be able to read them there. */
    private static List<Permission> undelete(UndeleteStreamRequest request, ResourceNames names) {
        String old = request.getStreamName();
        String name = request.getNewName().isEmpty() ? old : request.getNewName();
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
        return QueueRules.concat(
                IndirectPermissions.onDeleted(
                        needed,
                        candidates(old, request.getStreamUid(), names).filter(it -> it.isDeleted() || !onlyDeleted)),
                IndirectPermissions.takeStreamName(name, names));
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
}
