package io.millrace.access.service;

import static io.millrace.access.service.Call.call;
import static io.millrace.access.service.Call.harmless;

import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.proto.api.v1.CopyKind;
import io.millrace.proto.api.v1.OriginServiceGrpc;
import io.millrace.proto.api.v1.RecordOriginRequest;
import java.util.List;

/** Declares OriginService. A worker that may read a stream and write its dead letters needs nothing more to record the origin. */
final class OriginActions {

    static final String FORGET = "millrace:ForgetOrigin";

    private static final String DESCRIBE = "millrace:DescribeOrigins";
    private static final String PUT = "kinesis:PutRecords";
    private static final String LIST = "kinesis:ListShards";

    static final PublicService SERVICE = new PublicService(
            OriginServiceGrpc.getServiceDescriptor(),
            Handler.CONTROLLER,
            harmless(OriginServiceGrpc.getRecordOriginMethod())
                    .needsComputed(
                            List.of(
                                    PUT,
                                    MirrorStreamActions.MIRROR,
                                    LIST,
                                    "sqs:SetQueueAttributes",
                                    "sqs:GetQueueAttributes"),
                            OriginActions::recording)
                    .needsOnOwner("firehose:PutRecordBatch", it -> it.getStreamName())
                    .logs("stream_name kind origin_name !stream_uid !origin_uid"),
            harmless(OriginServiceGrpc.getDescribeOriginsMethod())
                    .needsComputed(List.of(DESCRIBE), (it, names) -> onCopy(it.getStreamName(), DESCRIBE, names))
                    .logs("stream_name for_mirror")
                    .routine(),
            call(OriginServiceGrpc.getForgetOriginMethod(), Effect.GRANTS_ACCESS)
                    .needsComputed(List.of(FORGET), (it, names) -> onCopy(it.getStreamName(), FORGET, names))
                    .since(FeatureLevels.COPY_ORIGINS, "the origins of streams")
                    .logs("stream_name origin_name"));

    private OriginActions() {}

    private static List<Permission> onCopy(String stream, String action, ResourceNames names) {
        return QueueRules.onStreamOrOwner(stream, action, new QueueRules.Actions(action, action), names);
    }

    private static List<Permission> recording(RecordOriginRequest request, ResourceNames names) {
        boolean ofWorker = request.getKind() == CopyKind.COPY_KIND_GROUP_DEAD_LETTERS && request.getOriginUid() == 0;
        return QueueRules.concat(
                QueueRules.onStreamOrOwner(
                        request.getStreamName(),
                        ofWorker ? PUT : MirrorStreamActions.MIRROR,
                        QueueAdminActions.UPDATE,
                        names),
                QueueRules.onStreamOrOwner(request.getOriginName(), LIST, QueueAdminActions.DESCRIBE, names));
    }
}
