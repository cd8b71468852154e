package io.millrace.access.service;

import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.ErasureServiceGrpc;
import java.util.List;

/** Declares ErasureService. No other action allows an erasure, and it allows nothing else. */
final class ErasureActions {

    private static final List<ActionRule<?>> RULES = List.of(ActionRules.ownable(
                    "EraseKeys",
                    "millrace:EraseRecords",
                    ActionRules.UPDATE_DESTINATION,
                    EraseKeysRequest::getStreamName)
            .also(
                    "millrace:EraseRecords",
                    (request, names) ->
                            IndirectPermissions.onDeleted("millrace:EraseRecords", request.getStreamName(), names)));

    static final PublicService SERVICE =
            new PublicService(ErasureServiceGrpc.getServiceDescriptor(), PublicService.Handler.NODE, RULES);

    private ErasureActions() {}
}
