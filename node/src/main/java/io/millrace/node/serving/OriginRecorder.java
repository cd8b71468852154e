package io.millrace.node.serving;

import io.millrace.common.auth.Callers;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.cluster.ClusterView;
import io.millrace.proto.api.v1.OriginServiceGrpc;
import io.millrace.proto.api.v1.RecordOriginRequest;
import io.millrace.proto.api.v1.RecordOriginResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Makes a stream remember an origin before this node copies records into it. Thread-safe. */
public final class OriginRecorder {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final ClusterView view;
    private final Channels channels;

    public OriginRecorder(ClusterView view, Channels channels) {
        this.view = view;
        this.channels = channels;
    }

    /** Completes when the records may be written. This server's public API forwards the call to the leading controller. */
    public CompletableFuture<?> record(StreamInfo copy, CopyOrigins.Kind kind, String originName, long originUid) {
        if (!CopyOrigins.lacks(view.image(), copy, kind, originUid)) {
            return CompletableFuture.completedFuture(null);
        }
        RecordOriginRequest request = RecordOriginRequest.newBuilder()
                .setStreamName(copy.name())
                .setStreamUid(copy.uid())
                .setKind(kind.stored())
                .setOriginName(originName)
                .setOriginUid(originUid)
                .build();
        return Reply.<RecordOriginResponse>to(reply -> OriginServiceGrpc.newStub(Callers.callFor(
                                Callers.AS_SERVER,
                                channels.to(view.endpoint(view.self()).orElseThrow())))
                        .withDeadlineAfter(TIMEOUT)
                        .recordOrigin(request, reply))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(GrpcErrors.fromStatus(failure)));
    }
}
