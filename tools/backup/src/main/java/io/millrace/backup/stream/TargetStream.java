package io.millrace.backup.stream;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.Imports;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.PromoteStreamRequest;
import io.millrace.proto.api.v1.StreamLayout;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The stream that a restore fills, through the public API. Calls block, and outlast short failures of the cluster. Thread-safe. */
public final class TargetStream {

    private static final Duration PAUSE = Duration.ofMillis(100);
    private static final Duration QUIET_TIME = Duration.ofSeconds(5);

    private final ClusterCalls calls;
    private final Imports imports;
    private final String name;
    private final Duration patience;
    private final TimeSource time;
    private final Consumer<String> notices;

    /** The stream at one moment, with the offsets of its shards by number. */
    record State(StreamLayout layout, Map<Integer, ImportState> shards) {

        /** Returns the offset at which a shard ends, which is 0 before it is opened. */
        long end(SourceShard shard) {
            return of(shard).getEndOffset();
        }

        ImportState of(SourceShard shard) {
            return shards.getOrDefault(shard.number(), ImportState.getDefaultInstance());
        }

        boolean isOpen(SourceShard shard) {
            return shards.containsKey(shard.number()) && !of(shard).getClosed();
        }
    }

    /** @param patience how long one call is retried */
    public TargetStream(ClusterCalls calls, String name, Duration patience, TimeSource time, Consumer<String> notices) {
        this.calls = calls;
        this.name = name;
        this.patience = patience;
        this.time = time;
        this.notices = notices;
        imports = new Imports(calls);
    }

    String name() {
        return name;
    }

    Optional<StreamLayout> find() {
        return calls.find(
                MirrorStreamServiceGrpc.getDescribeLayoutMethod(),
                DescribeLayoutRequest.newBuilder().setStreamName(name).build());
    }

    /** Waits until the stream is ready, and fails unless it still is the one with this mark. */
    State state(RestoreMark mark) {
        return patiently(() -> {
            StreamLayout layout = find().filter(found -> RestoreMark.of(found).equals(Optional.of(mark)))
                    .orElseThrow(() -> CommandFailure.refused(
                            "Stream '" + name + "' was deleted or taken over while it was being restored."));
            return Optional.of(layout)
                    .filter(StreamLayout::getReady)
                    .map(ready -> new State(ready, imports.describe(name, ready.getStreamUid())))
                    .filter(state -> state.shards().size() == layout.getShardsCount());
        });
    }

    StreamLayout follow(FollowSourceRequest.Builder request) {
        FollowSourceRequest call = request.setStreamName(name)
                .setOwner(MirrorStreams.RESTORE_OWNER)
                .build();
        return patiently(() -> Optional.of(calls.call(MirrorStreamServiceGrpc.getFollowSourceMethod(), call)));
    }

    /** Changes a stream. The cluster creates one that is missing, so the request must have the settings for that case too. */
    StreamLayout change(State state, FollowSourceRequest.Builder request) {
        StreamLayout after = follow(request);
        if (after.getStreamUid() != state.layout().getStreamUid()) {
            throw CommandFailure.refused(
                    "Stream '" + name
                            + "' was deleted while it was being restored, and the restore has created it again without records.");
        }
        return after;
    }

    /** Returns false if another run of the same restore has changed the shard. */
    boolean append(State state, int shard, ImportBlocksRequest.Builder request) {
        ImportBlocksRequest call = request.setStreamName(name)
                .setStreamUid(state.layout().getStreamUid())
                .setShardNumber(shard)
                .build();
        try {
            return patiently(() -> Optional.of(imports.append(call))) == call.getToOffset();
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.SHARD_CLOSED) {
                throw e;
            }
            return false;
        }
    }

    /** Makes the stream writable, after each open shard has got a gap at these offsets. */
    void promote(Map<Integer, Long> ends, long gap) {
        PromoteStreamRequest call = PromoteStreamRequest.newBuilder()
                .setStreamName(name)
                .setOwner(MirrorStreams.RESTORE_OWNER)
                .putAllPromotedAt(ends)
                .setGap(gap)
                .build();
        var unused = patiently(() -> Optional.of(calls.call(MirrorStreamServiceGrpc.getPromoteStreamMethod(), call)));
    }

    /** Repeats an attempt that is empty or fails for a reason that may pass. */
    private <T> T patiently(Supplier<Optional<T>> attempt) {
        long began = time.monotonicNanos();
        boolean announced = false;
        while (true) {
            String problem = "Stream " + name + " is not ready.";
            try {
                Optional<T> result = attempt.get();
                if (result.isPresent()) {
                    return result.get();
                }
            } catch (MillraceException e) {
                if (!ClusterCalls.isTransient(e) || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                problem = String.valueOf(e.getMessage());
            }
            Duration waited = Duration.ofNanos(time.monotonicNanos() - began);
            if (waited.compareTo(patience) >= 0) {
                throw CommandFailure.refused(
                        "The restore has made no progress for " + Human.duration(patience) + ". " + problem);
            }
            if (!announced && waited.compareTo(QUIET_TIME) >= 0) {
                notices.accept("Waiting for the cluster. " + problem);
                announced = true;
            }
            calls.pause(PAUSE);
        }
    }
}
