package io.millrace.backup.stream;

import io.millrace.backup.LedgerCalls;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.controller.group.StreamPositions;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.Imports;
import io.millrace.mirror.cluster.StaleLeases;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ClusterStatusRequest;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.DescribeBrokersRequest;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.api.v1.ErasureLedgerServiceGrpc;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.GetRegisteredSchemaRequest;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportCheckpointsRequest;
import io.millrace.proto.api.v1.ImportErasureRequest;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.ListErasuresResponse;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.PromoteStreamRequest;
import io.millrace.proto.api.v1.RegisteredSchema;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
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
            return of(shard.number());
        }

        ImportState of(int shard) {
            return shards.getOrDefault(shard, ImportState.getDefaultInstance());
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

    String clusterId() {
        return patiently(() -> Optional.of(calls.call(
                        TopicServiceGrpc.getDescribeBrokersMethod(), DescribeBrokersRequest.getDefaultInstance())))
                .getClusterId();
    }

    /** Returns whether a restored stream keeps the Denies on its original. */
    boolean keepsDenies() {
        return allows(FeatureLevels.COPY_ORIGINS);
    }

    private boolean allows(int level) {
        return patiently(() -> Optional.of(calls.call(
                                AdminServiceGrpc.getClusterStatusMethod(), ClusterStatusRequest.getDefaultInstance())))
                        .getFeatureLevel()
                >= level;
    }

    /** Returns the GUID, which depends only on the content, of the cluster's schema with an ID. */
    Optional<String> schemaGuid(int id) {
        return schema(GetRegisteredSchemaRequest.newBuilder().setId(id)).map(RegisteredSchema::getGuid);
    }

    /** The same for the schema that a GUID names, perhaps as an alias. */
    Optional<String> ownGuid(String guid) {
        return schema(GetRegisteredSchemaRequest.newBuilder().setGuid(guid))
                .flatMap(schema -> schemaGuid(schema.getId()));
    }

    private Optional<RegisteredSchema> schema(GetRegisteredSchemaRequest.Builder request) {
        return patiently(
                () -> Optional.of(calls.find(RegistryServiceGrpc.getGetRegisteredSchemaMethod(), request.build())));
    }

    /** Returns the cluster's ledger of erasures above a number. */
    ListErasuresResponse erasures(long after) {
        try {
            return patiently(() -> {
                try {
                    return Optional.of(LedgerCalls.of(calls).after(after));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.UNSUPPORTED) {
                throw e;
            }
            // Servers of 0.2.0 have no ledger.
            return ListErasuresResponse.getDefaultInstance();
        }
    }

    /** Has the servers apply erasures to the stream, which must not be writable yet, and waits until they have. */
    void erase(State state, List<Erasure> erasures) {
        long uid = state.layout().getStreamUid();
        for (Erasure erasure : erasures) {
            ImportErasureRequest call = ImportErasureRequest.newBuilder()
                    .setStreamName(name)
                    .setStreamUid(uid)
                    .setErasure(erasure)
                    .build();
            var unused = whileItExists(() ->
                    patiently(() -> Optional.of(calls.call(ErasureLedgerServiceGrpc.getImportErasureMethod(), call))));
        }
        notices.accept("Waiting until the servers have removed the records that were erased during the restore."
                + " 'millrace cluster status' shows what delays that.");
        // The entries of a stream have higher numbers than its UID.
        for (long after = uid; after > 0; calls.pause(PAUSE.multipliedBy(5))) {
            after = erasures(after).getEntriesList().stream()
                    .filter(entry -> entry.getErasure().getStreamUid() == uid
                            && entry.getState() != ErasureEntry.State.STATE_APPLIED)
                    .mapToLong(entry -> entry.getNumber() - 1)
                    .findFirst()
                    .orElse(0);
        }
    }

    /** Waits until the stream is ready, and fails unless it still is the one with this mark. */
    State state(RestoreMark mark) {
        return patiently(() -> {
            StreamLayout layout = find().filter(found -> RestoreMark.of(found).equals(Optional.of(mark)))
                    .orElseThrow(this::gone);
            return Optional.of(layout)
                    .filter(StreamLayout::getReady)
                    .map(ready -> new State(ready, imports.describe(name, ready.getStreamUid())))
                    .filter(state -> state.shards().size() == layout.getShardsCount());
        });
    }

    /** Returns the {@link Successors} of a backup's stream, or none if they are unknown or the caller may not look at them all. */
    List<State> successors(long originalUid, State restored) {
        Successors successors = new Successors(
                calls,
                name,
                originalUid,
                restored.layout().getStreamUid(),
                () -> allows(FeatureLevels.MEASURED_DELETIONS));
        try {
            return patiently(() -> Optional.of(successors.measure()));
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.ACCESS_DENIED) {
                throw e;
            }
            notices.accept("The gap gets its safe size, because the original cannot be measured: " + e.getMessage());
            return List.of();
        }
    }

    /** Returns the lease tables that are ahead of the reshards of a backup's stream. */
    List<String> staleLeaseTables(BackedUpStream stream) {
        Predicate<StreamLayout> isRestored = other -> RestoreMark.of(other)
                .filter(mark -> mark.streamUid() == stream.info().uid())
                .isPresent();
        return patiently(() -> Optional.of(new StaleLeases(calls).of(name, stream.layout(), isRestored)));
    }

    /** Gives the stream the positions of its consumers. It must not be writable yet. */
    void store(State state, StreamPositions positions) {
        for (CommitOffsetsRequest offsets : positions.offsets()) {
            CommitOffsetsRequest.Builder request = offsets.toBuilder();
            request.getOffsetsBuilderList()
                    .forEach(offset -> offset.setTopicName(name)
                            .setStreamUid(state.layout().getStreamUid()));
            storeGroup(offsets.getGroupName(), () -> calls.commit(request.build()));
        }
        for (ImportCheckpointsRequest checkpoints : positions.checkpoints()) {
            ImportCheckpointsRequest.Builder request = checkpoints.toBuilder();
            request.getStreamBuilder().setStreamName(name);
            storeGroup(
                    checkpoints.getGroupName(),
                    () -> calls.call(MirrorStreamServiceGrpc.getImportCheckpointsMethod(), request.build()));
        }
    }

    private void storeGroup(String group, Runnable call) {
        try {
            var unused = patiently(() -> {
                call.run();
                return Optional.of(group);
            });
        } catch (MillraceException e) {
            throw new MillraceException(
                    e.code(),
                    "The offsets of group '" + group + "' were not restored: " + e.getMessage()
                            + " Stop its consumers, or leave out --with-offsets.",
                    e);
        }
    }

    StreamLayout follow(FollowSourceRequest.Builder request) {
        FollowSourceRequest call = request.setStreamName(name)
                .setOwner(MirrorStreams.RESTORE_OWNER)
                .build();
        return patiently(() -> Optional.of(calls.call(MirrorStreamServiceGrpc.getFollowSourceMethod(), call)));
    }

    /** Changes a stream. The UID keeps a late request from creating it again, or from changing a later one of its name. */
    StreamLayout change(State state, FollowSourceRequest.Builder request) {
        return whileItExists(() -> follow(request.setStreamUid(state.layout().getStreamUid())));
    }

    private <T> T whileItExists(Supplier<T> call) {
        try {
            return call.get();
        } catch (MillraceException e) {
            throw e.code() == ErrorCode.RESOURCE_NOT_FOUND ? gone() : e;
        }
    }

    private CommandFailure gone() {
        return CommandFailure.refused("Stream '" + name + "' was deleted or taken over while it was being restored.");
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
    void promote(State state, Map<Integer, Long> ends, long gap) {
        PromoteStreamRequest call = PromoteStreamRequest.newBuilder()
                .setStreamName(name)
                .setOwner(MirrorStreams.RESTORE_OWNER)
                .setStreamUid(state.layout().getStreamUid())
                .putAllPromotedAt(ends)
                .setGap(gap)
                .build();
        var unused = whileItExists(
                () -> patiently(() -> Optional.of(calls.call(MirrorStreamServiceGrpc.getPromoteStreamMethod(), call))));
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
