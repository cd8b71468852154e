package org.apache.ratis.grpc.server;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/** Gives another transport the follower's side of Ratis' stream of appends, which responds in order. */
public final class AppendStreams {

    private AppendStreams() {}

    public static StreamObserver<AppendEntriesRequestProto> open(
            RaftServer server, StreamObserver<AppendEntriesReplyProto> responses) {
        return new GrpcServerProtocolService(server::getId, server).appendEntries(responses);
    }
}
