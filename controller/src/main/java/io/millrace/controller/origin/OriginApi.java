package io.millrace.controller.origin;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.millrace.access.ArnScope;
import io.millrace.access.ClusterPolicies;
import io.millrace.access.KeptDenies;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.origin.command.OriginCommands;
import io.millrace.proto.api.v1.CopyKind;
import io.millrace.proto.api.v1.DescribeOriginsRequest;
import io.millrace.proto.api.v1.OriginServiceGrpc;
import io.millrace.proto.api.v1.RecordOriginRequest;
import io.millrace.proto.api.v1.RecordOriginResponse;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.api.v1.StreamOrigins;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/** OriginService on a controller. The leader responds, and the others forward calls to it. Handlers do not block. */
public final class OriginApi implements BindableService {

    private static final int MAX_GIVEN_BYTES = 1 << 20;
    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9_.-]{1,249}");

    private final AdminBackend backend;
    private final AdminCalls calls;
    private final MirroredOrigins mirrored;

    public OriginApi(AdminBackend backend, AdminCalls calls, MirroredOrigins mirrored) {
        this.backend = backend;
        this.calls = calls;
        this.mirrored = mirrored;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(OriginServiceGrpc.getServiceDescriptor())
                .readLater(OriginServiceGrpc.getRecordOriginMethod(), this::record)
                .read(OriginServiceGrpc.getDescribeOriginsMethod(), this::describe)
                .write(
                        OriginServiceGrpc.getForgetOriginMethod(),
                        request -> MetadataEntry.newBuilder()
                                .setForgetOrigin(request)
                                .build())
                .build();
    }

    private StreamOrigins describe(DescribeOriginsRequest request) {
        MetadataImage image = backend.image();
        StreamInfo stream = image.stream(request.getStreamName())
                .orElseThrow(() ->
                        CommandRefusals.streamNotFound(request.getStreamName()).exception());
        return request.getForMirror()
                ? mirrored.of(image, stream)
                : stream.options().origins();
    }

    /** Rejects origins that the log could not decide, or that servers could not evaluate. */
    public static void check(String stream, StreamOrigins origins) {
        if (origins.getSerializedSize() > MAX_GIVEN_BYTES) {
            throw CommandRefusals.limit("The Denies on the source of stream " + stream + " have "
                            + origins.getSerializedSize() + " bytes; the limit is " + MAX_GIVEN_BYTES
                            + ". Attach its policies to groups, or narrow their resources.")
                    .exception();
        }
        for (StreamOrigin origin : origins.getOriginsList()) {
            check(origin.getKind(), origin.getStreamName());
            List<String> problems = ClusterPolicies.ofOneResource(
                            ArnScope.DEFAULT.account(),
                            KeptDenies.asRules(origin.getKept()),
                            origin.getKept().getResourcePolicy().isEmpty()
                                    ? Map.of()
                                    : Map.of(
                                            origin.getStreamName(),
                                            origin.getKept().getResourcePolicy()))
                    .warnings()
                    .stream()
                    .filter(warning -> warning.contains(ClusterPolicies.NO_EFFECT))
                    .toList();
            if (!problems.isEmpty()) {
                throw CommandRefusals.validation("This cluster cannot enforce the Denies on the source of stream "
                                + stream + ". Upgrade it, or change them. " + problems.getFirst())
                        .exception();
            }
        }
    }

    private static void check(CopyKind kind, String originName) {
        if (kind == CopyKind.COPY_KIND_UNSPECIFIED || kind == CopyKind.UNRECOGNIZED) {
            throw CommandRefusals.validation("The kind of the origin " + originName
                            + " is missing or from a newer version. Set it, or upgrade this cluster.")
                    .exception();
        }
        if (!NAME.matcher(originName).matches()) {
            throw CommandRefusals.validation("The origin '" + originName + "' is not the name of a stream.")
                    .exception();
        }
    }

    /** Workers repeat this call, so only a command that changes something enters the log. */
    private CompletableFuture<RecordOriginResponse> record(RecordOriginRequest request) {
        check(request.getKind(), request.getOriginName());
        MetadataImage image = backend.image();
        Outcome trial = image.cluster().allows(FeatureLevels.COPY_ORIGINS)
                ? OriginCommands.handleRecord(image, request)
                : Outcome.UNCHANGED;
        if (trial instanceof Outcome.Refused refused) {
            throw refused.exception();
        }
        return trial.equals(Outcome.UNCHANGED)
                ? CompletableFuture.completedFuture(RecordOriginResponse.getDefaultInstance())
                : backend.propose(MetadataEntry.newBuilder()
                                .setRecordOrigin(request)
                                .build())
                        .thenApply(done -> RecordOriginResponse.getDefaultInstance());
    }
}
