package io.millrace.controller.group;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ConstraintMessages;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.coordination.CoordinationOutcome.Answer;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.job.DecidedAnswer;
import io.millrace.controller.coordination.job.GroupBackend;
import io.millrace.controller.group.command.GroupRefusals;
import io.millrace.controller.group.command.IdleGroup;
import io.millrace.proto.api.v1.DeleteGroupResponse;
import io.millrace.proto.api.v1.DeleteIdleGroupRequest;
import io.millrace.proto.api.v1.ListIdleGroupsRequest;
import io.millrace.proto.api.v1.ListIdleGroupsResponse;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.DeleteIdleGroupsCommand;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Lists and deletes idle groups. Each deletion is a call of its own, so that the permissions on its group apply. */
final class IdleGroupCalls {

    private static final int PAGE = 1000;

    private final GroupBackend backend;
    private final TimeSource time;

    IdleGroupCalls(GroupBackend backend, TimeSource time) {
        this.backend = backend;
        this.time = time;
    }

    CompletableFuture<ListIdleGroupsResponse> list(ListIdleGroupsRequest request) {
        Duration idle = idleTime(request.getIdleMillis());
        return backend.ask(() -> {
            List<IdleGroup> groups = backend.reports()
                    .idleAfter(request.getExclusiveStartGroupName())
                    .filter(group -> group.isIdleFor(idle, time.clusterTime()))
                    .limit(PAGE + 1)
                    .toList();
            ListIdleGroupsResponse.Builder response =
                    ListIdleGroupsResponse.newBuilder().setHasMoreGroups(groups.size() > PAGE);
            groups.stream()
                    .limit(PAGE)
                    .forEach(group -> response.addGroupsBuilder()
                            .setGroupName(group.name())
                            .setLastUsedMillis(group.lastUsedMillis())
                            .setPositionCount(group.positions()));
            return response.build();
        });
    }

    CompletableFuture<DeleteGroupResponse> delete(DeleteIdleGroupRequest request) {
        Duration idle = idleTime(request.getIdleMillis());
        String name = request.getGroupName();
        CompletableFuture<Integer> deleted = new CompletableFuture<>();
        backend.execute(() -> {
            if (backend.reports()
                    .idle(name)
                    .filter(group -> group.isIdleFor(idle, time.clusterTime()))
                    .isEmpty()) {
                deleted.complete(0);
            } else if (request.getDryRun()) {
                deleted.complete(1);
            } else {
                backend.propose(
                        CoordinationEntry.newBuilder()
                                .setDeleteIdleGroups(DeleteIdleGroupsCommand.newBuilder()
                                        .addGroups(name)
                                        .setIdleMillis(idle.toMillis()))
                                .build(),
                        new DecidedAnswer<>(deleted, answer -> ((Answer.Forgotten) answer).count()));
            }
        });
        return deleted.thenApply(count -> {
            if (count == 0) {
                throw kept(name);
            }
            return DeleteGroupResponse.getDefaultInstance();
        });
    }

    private MillraceException kept(String name) {
        CoordinationState state = backend.state();
        return state.group(name).isEmpty() && state.kafkaGroups().group(name).isEmpty()
                ? GroupRefusals.groupNotFound(name, state).exception()
                : new MillraceException(
                        ErrorCode.RESOURCE_IN_USE, "Consumer group " + name + " has not been idle for that long.");
    }

    private static Duration idleTime(long millis) {
        if (millis <= 0) {
            throw new MillraceException(
                    ErrorCode.VALIDATION, ConstraintMessages.violation("idleMillis", millis, "be at least 1"));
        }
        return Duration.ofMillis(millis);
    }
}
