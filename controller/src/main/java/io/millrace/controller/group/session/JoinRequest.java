package io.millrace.controller.group.session;

import io.millrace.common.metadata.Definitions;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.GroupStreamStart;
import io.millrace.proto.storage.v1.JoinGroupCommand;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A worker's first words.
 *
 * @param command what the log is told when it is news: the group, the streams that the worker reads, and the settings
 * @param worker id of the worker, unique in the group
 * @param host where it runs, for people
 * @param maxLeases most leases it takes; 0 = no limit
 * @param held leases it believes to hold
 * @param definitionId the ID of the delivery or function that it runs; empty for an application
 */
public record JoinRequest(
        JoinGroupCommand command,
        String worker,
        String host,
        int maxLeases,
        List<LeaseEpoch> held,
        String definitionId) {

    public JoinRequest {
        held = List.copyOf(held);
    }

    /** Creates the request of an application. */
    public JoinRequest(JoinGroupCommand command, String worker, String host, int maxLeases, List<LeaseEpoch> held) {
        this(command, worker, host, maxLeases, held, "");
    }

    /** Returns the request with the identity toward whose quota the group counts if it is new. */
    public JoinRequest createdBy(String creator) {
        return new JoinRequest(
                command.toBuilder().setCreator(creator).build(), worker, host, maxLeases, held, definitionId);
    }

    /** Returns the request with other starts for some of its streams. */
    public JoinRequest startingAt(Map<String, GroupStreamStart> starts) {
        JoinGroupCommand.Builder changed = command.toBuilder().clearStreams();
        command.getStreamsList().forEach(start -> changed.addStreams(starts.getOrDefault(start.getStream(), start)));
        return new JoinRequest(changed.build(), worker, host, maxLeases, held, definitionId);
    }

    /** Returns whether the worker runs a delivery or function that was deleted. Another one may have its name by now. */
    boolean isOrphaned(Definitions definitions) {
        return !definitionId.isEmpty()
                && definitions.byKey().values().stream()
                        .noneMatch(definition -> definition.getId().equals(definitionId)
                                && definition.getStage() != DefinitionStage.DEFINITION_STAGE_DELETING);
    }

    String group() {
        return command.getGroup();
    }

    GroupSettings settings() {
        return CoordinationCodec.decode(command.getSettings());
    }

    Set<String> streams() {
        return command.getStreamsList().stream()
                .map(GroupStreamStart::getStream)
                .collect(Collectors.toUnmodifiableSet());
    }
}
