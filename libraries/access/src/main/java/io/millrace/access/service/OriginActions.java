package io.millrace.access.service;

import static io.millrace.access.service.Call.harmless;

import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.CopyKind;
import io.millrace.proto.api.v1.OriginServiceGrpc;
import java.util.List;

/** Declares OriginService. A worker that may read a stream and write its dead letters needs nothing more to record the origin. */
final class OriginActions {

    private static final String PUT = "kinesis:PutRecords";

    static final PublicService SERVICE = new PublicService(
            OriginServiceGrpc.getServiceDescriptor(),
            Handler.CONTROLLER,
            harmless(OriginServiceGrpc.getRecordOriginMethod())
                    .needsSome(
                            List.of(PUT, MirrorStreamActions.MIRROR),
                            it -> List.of(
                                    it.getKind() == CopyKind.COPY_KIND_GROUP_DEAD_LETTERS && it.getOriginUid() == 0
                                            ? PUT
                                            : MirrorStreamActions.MIRROR),
                            (it, names) -> names.stream(it.getStreamName()))
                    .needsOnOwner("firehose:PutRecordBatch", it -> it.getStreamName())
                    .needsOnStream("kinesis:ListShards", it -> it.getOriginName())
                    .logs("stream_name kind origin_name !stream_uid !origin_uid"));

    private OriginActions() {}
}
