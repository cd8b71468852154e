package io.millrace.controller.stream;

import io.millrace.common.env.Timers;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.proto.api.v1.DeleteStreamRequest;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Serves DeleteStream on the leading controller. Thread-safe. */
final class StreamDeletions {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    /**
     * Two seconds, which outlasts an election. A replica group that takes longer does not fail the deletion, which has been
     * decided, but a new stream of the same name waits for it.
     */
    private static final int MAX_POLLS = 200;

    private final AdminBackend backend;
    private final Timers timers;

    StreamDeletions(AdminBackend backend, Timers timers) {
        this.backend = backend;
        this.timers = timers;
    }

    /** Deletes a stream. If it is kept, the future completes when its shards accept no more records. */
    CompletableFuture<Void> delete(DeleteStreamRequest request) {
        CompletableFuture<Void> fenced = new CompletableFuture<>();
        return backend.propose(command(request, backend.image())).thenCompose(decided -> {
            awaitFence(request.getStreamName(), MAX_POLLS, fenced);
            return fenced;
        });
    }

    private static MetadataEntry command(DeleteStreamRequest request, MetadataImage image) {
        MetadataEntry.Builder command = AdminCommands.deleteStream(request).toBuilder();
        if (!request.hasStreamUid()) {
            return command.build();
        }
        if (image.stream(request.getStreamName())
                .filter(stream -> stream.uid() == request.getStreamUid())
                .isEmpty()) {
            throw CommandRefusals.streamNotFound(request.getStreamName()).exception();
        }
        command.getDeleteStreamBuilder().setStreamUid(request.getStreamUid());
        return command.build();
    }

    private void awaitFence(String name, int polls, CompletableFuture<Void> fenced) {
        if (polls == 0
                || DeletedStreams.beingFenced(backend.image()).stream()
                        .noneMatch(stream -> DeletedStreams.publicName(stream).equals(name))) {
            fenced.complete(null);
        } else {
            timers.after(POLL_INTERVAL, () -> awaitFence(name, polls - 1, fenced));
        }
    }
}
