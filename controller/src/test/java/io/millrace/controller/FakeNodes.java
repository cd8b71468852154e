package io.millrace.controller;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.stub.StreamObserver;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.internal.v1.MeasureShardsRequest;
import io.millrace.proto.internal.v1.MeasureShardsResponse;
import io.millrace.proto.internal.v1.NodeServiceGrpc;
import io.millrace.proto.internal.v1.ProposeRequest;
import io.millrace.proto.internal.v1.ProposeResponse;
import io.millrace.proto.internal.v1.ShardMeasure;
import io.millrace.proto.storage.v1.GroupCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** NodeService of all nodes: takes down what is proposed. */
final class FakeNodes extends NodeServiceGrpc.NodeServiceImplBase {

    final List<GroupCommand> commands = new ArrayList<>();
    private Optional<MillraceException> failure = Optional.empty();
    private String refusal = "";
    /** Arrival of the oldest record after any position; 0 = nothing is unread. */
    long unreadSinceMillis;

    /** The end of every shard while nothing is unread. */
    long nextOffset;

    /** The offset of the oldest record of every shard. */
    long firstOffset;

    /** No shard can be measured. */
    boolean lacksShards;

    long measuredShards;

    /** Requests to measure shards are counted, but never answered. */
    boolean withholdsMeasures;

    /** All later calls fail like this, until {@link #work}. */
    void fail(MillraceException with) {
        failure = Optional.of(with);
    }

    /** All later commands are refused in apply, until {@link #work}. */
    void refuse(ErrorCode code) {
        refusal = code.name();
    }

    void work() {
        failure = Optional.empty();
        refusal = "";
    }

    @Override
    public void measureShards(MeasureShardsRequest request, StreamObserver<MeasureShardsResponse> caller) {
        measuredShards += request.getPositionsCount();
        if (request.getLeaderOnly() && request.getEndsOnly() && failure.isPresent()) {
            caller.onError(GrpcErrors.toStatus(failure.get()));
            return;
        }
        if (withholdsMeasures) {
            return;
        }
        MeasureShardsResponse.Builder response = MeasureShardsResponse.newBuilder();
        request.getPositionsList().stream()
                .filter(position -> !lacksShards)
                .forEach(position -> response.addShards(ShardMeasure.newBuilder()
                        .setShardUid(position.getShardUid())
                        .setOffset(firstOffset)
                        .setNextOffset(unreadSinceMillis == 0 ? nextOffset : 1)
                        .setSealed(commands.stream()
                                .anyMatch(command -> command.getReshard()
                                        .getSealShardUidsList()
                                        .contains(position.getShardUid())))
                        .setArrivalMillis(unreadSinceMillis)));
        caller.onNext(response.build());
        caller.onCompleted();
    }

    @Override
    public void propose(ProposeRequest request, StreamObserver<ProposeResponse> caller) {
        if (failure.isPresent()) {
            caller.onError(GrpcErrors.toStatus(failure.get()));
            return;
        }
        try {
            commands.add(GroupCommand.parseFrom(request.getCommand()));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException(e);
        }
        caller.onNext(ProposeResponse.newBuilder()
                .setIndex(commands.size())
                .setErrorCode(refusal)
                .build());
        caller.onCompleted();
    }
}
