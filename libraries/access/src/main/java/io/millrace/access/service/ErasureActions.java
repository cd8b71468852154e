package io.millrace.access.service;

import static io.millrace.access.service.Call.call;
import static io.millrace.access.service.IndirectPermissions.UPDATE_DESTINATION;

import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.ResourceNames.Namesake;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.ErasureServiceGrpc;
import java.util.ArrayList;
import java.util.List;

/** Declares ErasureService. No other action allows an erasure, and it allows nothing else. */
final class ErasureActions {

    private static final String ERASE = "millrace:EraseRecords";

    static final PublicService SERVICE = new PublicService(
            ErasureServiceGrpc.getServiceDescriptor(),
            Handler.NODE,
            call(ErasureServiceGrpc.getEraseKeysMethod(), Effect.DESTROYS)
                    .needsComputed(List.of(ERASE), ErasureActions::erase)
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getStreamName())
                    .logs("stream_name with_aggregates dry_run"));

    private ErasureActions() {}

    /** An erasure also reaches the deleted streams of its name, and their copies unless that is denied. */
    private static List<Permission> erase(EraseKeysRequest request, ResourceNames names) {
        String name = request.getStreamName();
        List<Permission> erasing = List.of(new Permission(ERASE, names.stream(name)));
        List<Namesake> streams = names.lookup().namesakes(name);
        List<Permission> needed = new ArrayList<>();
        if (streams.isEmpty() || !streams.stream().allMatch(Namesake::isDeleted)) {
            needed.addAll(erasing);
        }
        if (streams.stream().anyMatch(Namesake::isDeleted)) {
            needed.addAll(
                    IndirectPermissions.onDeleted(erasing, streams.stream().filter(Namesake::isDeleted)));
        }
        if (!request.getDryRun()) {
            names.lookup().copies(name).forEach(copy -> {
                Permission spared = Permission.unlessDenied(ERASE, names.stream(copy.getKey()));
                needed.add(
                        copy.getValue().isDeleted()
                                ? spared.onDeleted(copy.getValue().tags())
                                : spared);
            });
        }
        return needed;
    }
}
