package io.millrace.access.service;

import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.ResourceNames.Namesake;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.ErasureServiceGrpc;
import java.util.ArrayList;
import java.util.List;

/** Declares ErasureService. No other action allows an erasure, and it allows nothing else. */
final class ErasureActions {

    private static final String ERASE = "millrace:EraseRecords";

    private static final List<ActionRule<?>> RULES = List.of(
            QueueRules.computed("EraseKeys", List.of(ERASE, ActionRules.UPDATE_DESTINATION), ErasureActions::erase));

    static final PublicService SERVICE =
            new PublicService(ErasureServiceGrpc.getServiceDescriptor(), PublicService.Handler.NODE, RULES);

    private ErasureActions() {}

    /** An erasure also reaches the deleted streams of its name. */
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
        needed.addAll(IndirectPermissions.onOwner(ActionRules.UPDATE_DESTINATION, name, names));
        return needed;
    }
}
