package io.millrace.access.service;

import static io.millrace.access.service.Call.call;
import static io.millrace.access.service.Call.harmless;

import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.ImportServiceGrpc;
import java.util.Optional;

/** Declares ImportService. The permission to put records does not allow imports. */
final class ImportActions {
    static final PublicService SERVICE = new PublicService(
            ImportServiceGrpc.getServiceDescriptor(),
            Handler.NODE,
            call(ImportServiceGrpc.getImportBlocksMethod(), Effect.DESTROYS)
                    .needsOnStream("millrace:ImportRecords", it -> it.getStreamName())
                    .carriesData()
                    .logs("stream_name shard_number !stream_uid !from_offset !to_offset !first_offset")
                    .logs("!source_position !gap_arrival_millis !producers_from")
                    .logsIn("ImportedBlock", "!base_offset !arrival_millis"),
            harmless(ImportServiceGrpc.getDescribeImportsMethod())
                    .needsOnKeptStream(
                            "kinesis:GetShardIterator",
                            it -> it.getStreamName(),
                            it -> it.getDeleted() ? Optional.of(it.getStreamUid()) : Optional.empty())
                    .carriesData()
                    .logs("stream_name deleted !stream_uid !shard_numbers"));

    private ImportActions() {}
}
