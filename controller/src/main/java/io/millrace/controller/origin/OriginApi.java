package io.millrace.controller.origin;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.origin.command.OriginCommands;
import io.millrace.proto.api.v1.CopyKind;
import io.millrace.proto.api.v1.OriginServiceGrpc;
import io.millrace.proto.api.v1.RecordOriginRequest;
import io.millrace.proto.api.v1.RecordOriginResponse;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/** OriginService on a controller. The leader responds, and the others forward calls to it. Handlers do not block. */
public final class OriginApi implements BindableService {

    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9_.-]{1,249}");

    private final AdminBackend backend;
    private final AdminCalls calls;

    public OriginApi(AdminBackend backend, AdminCalls calls) {
        this.backend = backend;
        this.calls = calls;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(OriginServiceGrpc.getServiceDescriptor())
                .readLater(OriginServiceGrpc.getRecordOriginMethod(), this::record)
                .build();
    }

    /** Rejects what the log could not decide. */
    public static void check(CopyKind kind, String originName) {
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
