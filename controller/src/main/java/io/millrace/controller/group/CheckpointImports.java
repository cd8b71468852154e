package io.millrace.controller.group;

import io.millrace.common.env.TimeSource;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.job.DecidedAnswer;
import io.millrace.controller.coordination.job.GroupBackend;
import io.millrace.controller.log.command.CoordinationHandlers;
import io.millrace.proto.api.v1.ImportCheckpointsRequest;
import io.millrace.proto.api.v1.ImportCheckpointsResponse;
import io.millrace.proto.api.v1.ImportedCheckpoint;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.ImportCheckpointsCommand;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Serves ImportCheckpoints on the leading controller. Thread-safe; it does not block. */
public final class CheckpointImports {
    private final GroupBackend backend;
    private final Supplier<Quotas> quotas;
    private final TimeSource time;

    public CheckpointImports(GroupBackend backend, Supplier<Quotas> quotas, TimeSource time) {
        this.backend = backend;
        this.quotas = quotas;
        this.time = time;
    }

    /** Stores checkpoints. Mirrors call this every few seconds, so a command that changes nothing does not enter the log. */
    public CompletableFuture<ImportCheckpointsResponse> store(ImportCheckpointsRequest request) {
        ImportCheckpointsCommand.Builder command = ImportCheckpointsCommand.newBuilder()
                .setGroup(GroupRequests.groupName(request.getGroupName()))
                .addAllCopies(request.getCopiesList())
                .setStream(GroupRequests.starts(List.of(request.getStream()))
                        .iterator()
                        .next());
        for (ImportedCheckpoint checkpoint : request.getCheckpointsList()) {
            command.putPositions(checkpoint.getShardNumber(), GroupRequests.position(checkpoint.getPosition()));
            if (checkpoint.getBeforeStart() && checkpoint.getPosition().hasShardEnd()) {
                command.addBeforeStart(checkpoint.getShardNumber());
            }
        }
        CoordinationEntry entry =
                CoordinationEntry.newBuilder().setImportCheckpoints(command).build();
        CompletableFuture<ImportCheckpointsResponse> result = new CompletableFuture<>();
        DecidedAnswer<ImportCheckpointsResponse> answer =
                new DecidedAnswer<>(result, done -> ImportCheckpointsResponse.getDefaultInstance());
        CoordinationOutcome trial = CoordinationHandlers.decide(
                backend.state(), backend.image(), new Stamp(time.wallMillis(), quotas.get(), Optional.empty()), entry);
        if (trial instanceof CoordinationOutcome.Accepted accepted
                && !accepted.records().isEmpty()) {
            backend.execute(() -> backend.propose(entry, answer));
        } else {
            answer.decided(trial);
        }
        return result;
    }
}
