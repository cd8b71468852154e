package io.millrace.controller.log;

import io.millrace.common.env.Timers;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.GroupStreamStart;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Holds back the result of a command that may store {@code LATEST} as a time, until the nodes' times have reached it. The reader
 * would otherwise skip a record that is written right after the response. Thread-safe.
 *
 * @param lag supplies how long it takes until every node has passed this controller's present time
 */
public record StartWaits(Supplier<Duration> lag, Timers timers) {

    <T> CompletableFuture<T> after(MetadataEntry command, CompletableFuture<T> decided) {
        boolean starts = command.getQueue().hasCreate()
                || (command.getPutDefinition().getSeenVersion() == 0
                        && !command.getPutDefinition().getStreamName().isEmpty());
        return starts ? decided.thenCompose(this::later) : decided;
    }

    <T> CompletableFuture<T> after(CoordinationEntry command, CompletableFuture<T> decided) {
        boolean starts = command.hasResetGroup()
                || command.getJoinGroup().getStreamsList().stream().anyMatch(GroupStreamStart::hasLatest);
        return starts ? decided.thenCompose(this::later) : decided;
    }

    private <T> CompletableFuture<T> later(T result) {
        Duration wait = lag.get();
        if (wait.isZero()) {
            return CompletableFuture.completedFuture(result);
        }
        CompletableFuture<T> passed = new CompletableFuture<>();
        var unused = timers.after(wait, () -> passed.complete(result));
        return passed;
    }
}
