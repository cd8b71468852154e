package io.millrace.node.api;

import io.grpc.stub.StreamObserver;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.ProcessInfo.MovePhase;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.cluster.ReplicaHost;
import io.millrace.node.peer.Replies;
import io.millrace.proto.internal.v1.GroupMember;
import io.millrace.proto.internal.v1.MembershipServiceGrpc;
import io.millrace.proto.internal.v1.SetMembersRequest;
import io.millrace.proto.internal.v1.SetMembersResponse;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** MembershipService, for the controllers: who the members of the groups led here are. Handlers do not block. */
public final class MembershipApi extends MembershipServiceGrpc.MembershipServiceImplBase {

    private final ClusterView view;
    private final MetadataFreshness freshness;
    private final ReplicaHost replicas;

    public MembershipApi(ClusterView view, MetadataFreshness freshness, ReplicaHost replicas) {
        this.view = view;
        this.freshness = freshness;
        this.replicas = replicas;
    }

    @Override
    public void setMembers(SetMembersRequest request, StreamObserver<SetMembersResponse> observer) {
        Replies.send(observer, () -> freshness.confirm().thenCompose(isCurrent -> setMembers(request, isCurrent)));
    }

    private CompletableFuture<SetMembersResponse> setMembers(SetMembersRequest request, boolean isMetadataCurrent) {
        if (!isMetadataCurrent) {
            // A call may be as old as the metadata that agrees with it.
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE, "no controller has confirmed the metadata of node " + view.self());
        }
        GroupId group = new GroupId(request.getGroup());
        checkStillWanted(group, request);
        List<NodeInfo> members =
                request.getMembersList().stream().map(MembershipApi::node).toList();
        return replicas.setMembers(group, members)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(withLeader(group, failure)))
                .thenApply(done -> SetMembersResponse.getDefaultInstance());
    }

    /** A call that comes late must not undo what was decided since: a new member may be deleted already. */
    private void checkStillWanted(GroupId group, SetMembersRequest request) {
        MetadataImage image = view.image();
        if (image.version() < request.getMetadataVersion()) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "node " + view.self() + " has metadata version " + image.version() + ", not "
                            + request.getMetadataVersion() + " yet");
        }
        Set<NodeId> asked = request.getMembersList().stream()
                .map(member -> new NodeId(member.getNodeId()))
                .collect(Collectors.toSet());
        // During a move, only a late call of an abandoned one asks for the present members.
        Optional<List<NodeId>> intended = image.relocations()
                .filter(move -> move.group().equals(group) && move.phase() == MovePhase.JOINING)
                .map(image::membersAfter)
                .findAny()
                .or(() -> image.group(group).map(GroupInfo::replicas));
        if (!intended.map(Set::copyOf).equals(Optional.of(asked))) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "the metadata does not list " + asked + " as the intended members of " + group);
        }
    }

    private static NodeInfo node(GroupMember member) {
        return new NodeInfo(new NodeId(member.getNodeId()), "", member.getEndpoint(), member.getRaftEndpoint(), 0, "");
    }

    private MillraceException withLeader(GroupId group, Throwable failure) {
        MillraceException known = GrpcErrors.fromStatus(failure);
        return known.code() == ErrorCode.NOT_LEADER ? Refusals.notLeader(view, group) : known;
    }
}
