package io.millrace.controller.sharegroup;

import io.grpc.stub.StreamObserver;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.coordination.job.GroupBackend;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.proto.internal.v1.GetShareGroupRequest;
import io.millrace.proto.internal.v1.GetShareGroupResponse;
import io.millrace.proto.internal.v1.ShareGroupServiceGrpc;
import java.util.concurrent.CompletableFuture;

/** ShareGroupService on a controller, which tells nodes where share groups start. Handlers do not block. */
public final class ShareGroupApi extends ShareGroupServiceGrpc.ShareGroupServiceImplBase {
    private final GroupBackend backend;
    private final AdminCalls calls;

    public ShareGroupApi(GroupBackend backend, AdminCalls calls) {
        this.backend = backend;
        this.calls = calls;
    }

    @Override
    public void getShareGroup(GetShareGroupRequest request, StreamObserver<GetShareGroupResponse> caller) {
        // A node takes the controller that responds for the leader, so the call is not forwarded.
        if (!backend.leads()) {
            caller.onError(GrpcErrors.toStatus(backend.notLeader()));
            return;
        }
        calls.readLater(
                ShareGroupServiceGrpc.getGetShareGroupMethod(),
                request,
                caller,
                it -> CompletableFuture.completedFuture(describe(it.getGroupName())));
    }

    private GetShareGroupResponse describe(String name) {
        KafkaGroups groups = backend.state().kafkaGroups();
        GetShareGroupResponse.Builder response = GetShareGroupResponse.newBuilder()
                .putAllConfigs(groups.configsOf(name).values())
                .putAllAuthors(groups.configsOf(name).authors());
        groups.shareGroup(name)
                .ifPresent(group -> response.addAllStarts(group.offsets().values()));
        return response.build();
    }
}
