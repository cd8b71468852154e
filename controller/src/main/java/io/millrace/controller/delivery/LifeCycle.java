package io.millrace.controller.delivery;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.Definitions;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.delivery.command.Authors;
import io.millrace.controller.liveness.Liveness;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MoveDefinitionCommand;
import io.millrace.proto.storage.v1.TagDefinitionCommand;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * The rules and commands that deliveries and functions share.
 *
 * @param kind the kind of the definitions, which also names them in messages
 */
record LifeCycle(String kind, AdminBackend backend, Supplier<CoordinationState> groups, TimeSource time) {

    static final Pattern NAME = Pattern.compile("[a-zA-Z0-9_.-]{1,64}");

    /** A group of that name would have the new definition continue where another one, or somebody's program, has stopped. */
    void requireNoGroup(String name) {
        String group = Definitions.group(kind, name);
        if (groups.get().group(group).isPresent()) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_IN_USE,
                    "Consumer group " + group + " already exists; give the " + kind
                            + " another name, or give up the group's checkpoints and delete it with `millrace group delete "
                            + group + "`.");
        }
    }

    /** Returns a command that also makes a caller the author of its definition. */
    MetadataEntry by(Caller caller, MetadataEntry command) {
        return Authors.by(caller, command, backend.image());
    }

    /** Pauses, resumes or deletes a definition. */
    MetadataEntry move(String name, DefinitionStage stage) {
        return MetadataCommands.moveDefinition(moving(name, stage).build());
    }

    /** Deletes a definition, but not a later one of its name. */
    MetadataEntry delete(DefinitionState definition) {
        return MetadataCommands.moveDefinition(moving(definition.getName(), DefinitionStage.DEFINITION_STAGE_DELETING)
                .setId(definition.getId())
                .build());
    }

    /** Stores what a server has found out about a version. A check that fails late does not stop what another has started. */
    MetadataEntry report(String name, String id, long version, boolean failed, String reason, boolean fromCheck) {
        return MetadataCommands.moveDefinition(
                moving(name, failed ? DefinitionStage.DEFINITION_STAGE_FAILED : DefinitionStage.DEFINITION_STAGE_ACTIVE)
                        .setId(id)
                        .setVersion(version)
                        .setReason(reason)
                        .setUnlessActive(failed && fromCheck)
                        .build());
    }

    private MoveDefinitionCommand.Builder moving(String name, DefinitionStage stage) {
        return MoveDefinitionCommand.newBuilder().setKind(kind).setName(name).setStage(stage);
    }

    MetadataEntry tag(String name, Map<String, String> tags, List<String> removedKeys) {
        return MetadataCommands.tagDefinition(TagDefinitionCommand.newBuilder()
                .setKind(kind)
                .setName(name)
                .putAllTags(tags)
                .addAllRemovedKeys(removedKeys)
                .build());
    }

    /** A new leader has not heard of any server yet. */
    boolean isKnownToLackServers() {
        Liveness heard = backend.liveness();
        return time.monotonicNanos() - heard.sinceNanos() > heard.timeoutNanos() && !hasServers();
    }

    /** Returns the servers that may run deliveries, which include those that a new leader has not heard yet. */
    List<NodeInfo> possibleServers() {
        Liveness heard = backend.liveness();
        long nowNanos = time.monotonicNanos();
        return backend.image().nodes().values().stream()
                .filter(node -> heard.isAlive(node.id(), nowNanos))
                .filter(node -> heard.report(node.id())
                        .map(report -> report.roles().contains("delivery"))
                        .orElse(true))
                .toList();
    }

    /** Returns whether a running server has the role that runs deliveries and functions. */
    boolean hasServers() {
        Liveness heard = backend.liveness();
        long nowNanos = time.monotonicNanos();
        return heard.nodes().values().stream()
                .map(Liveness.Heard::report)
                .anyMatch(report -> report.roles().contains("delivery") && heard.isHeard(report.node(), nowNanos));
    }
}
