package io.millrace.server.identity;

import io.grpc.stub.StreamObserver;
import io.millrace.common.id.NodeId;
import io.millrace.proto.internal.v1.IdentifyRequest;
import io.millrace.proto.internal.v1.IdentifyResponse;
import io.millrace.proto.internal.v1.IdentityServiceGrpc;

/** Tells other servers who this one is. */
public final class IdentityApi extends IdentityServiceGrpc.IdentityServiceImplBase {

    private final ServerIdentity identity;

    public IdentityApi(ServerIdentity identity) {
        this.identity = identity;
    }

    @Override
    public void identify(IdentifyRequest request, StreamObserver<IdentifyResponse> caller) {
        IdentifyResponse.Builder response = identity.describe().toBuilder();
        identity.image()
                .node(new NodeId(request.getNodeId()))
                .ifPresent(node -> response.setRegisteredEndpoint(node.endpoint()));
        caller.onNext(response.build());
        caller.onCompleted();
    }
}
