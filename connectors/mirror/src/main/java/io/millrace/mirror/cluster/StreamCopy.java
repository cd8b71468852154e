package io.millrace.mirror.cluster;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.mirror.Parallel;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Takes one step of copying a stream: its settings, some records of each shard, and the reshards that are due. It keeps no state. */
final class StreamCopy {
    /**
     * How a stream is copied.
     *
     * @param starts the offsets at which shards begin, if they are not copied whole
     * @param followsDeletions whether records that the source deletes are deleted from the copy, or never copied
     * @param steadySinceMillis the time since which the source is known to have had its present configs
     * @param shards copies shards in parallel
     */
    record Route(
            Site from,
            Site to,
            Map<Integer, Long> starts,
            boolean followsDeletions,
            long steadySinceMillis,
            Executor shards,
            TimeSource time,
            Consumer<String> notices) {}

    /**
     * The result of a step.
     *
     * @param source the source before the step
     * @param copy the copy after its imports
     * @param observedMillis the time just before the source was read
     */
    record Step(StreamState source, StreamState copy, long observedMillis, boolean advanced) {
        /** Returns whether the copy has all that readers of the source could get, and is not in doubt. */
        boolean isCaughtUp() {
            return hasAllRecords() && copy.doubtMillis() == 0;
        }

        boolean hasAllRecords() {
            return behind().findAny().isEmpty() && copy.open().equals(source.open());
        }

        /** Returns whether it has all offsets, so the source has no open transaction either. */
        boolean isEqual() {
            return copy.ends().equals(source.ends()) && copy.doubtMillis() == 0;
        }

        /** Returns the time up to which the copy has all records. */
        long completeMillis() {
            return behind().mapToLong(shard -> Math.max(
                            copy.state(shard).getLastArrivalMillis(),
                            source.shard(shard).getCreatedMillis()))
                    .reduce(observedMillis, Math::min);
        }

        private Stream<Integer> behind() {
            return copy.open().stream()
                    .filter(shard -> source.shard(shard).getClosed()
                            || copy.state(shard).getEndOffset()
                                    < source.state(shard).getStableOffset());
        }
    }

    private StreamCopy() {}

    /** Returns a request that gives a copy the shards and settings of its source. */
    static FollowSourceRequest.Builder request(StreamLayout source, String owner) {
        return FollowSourceRequest.newBuilder()
                .setStreamName(source.getStreamName())
                .setOwner(owner)
                .setLineage(source.getLineage())
                .setSettings(source.getSettings())
                .addAllShards(source.getShardsList())
                .putAllIdlePartitions(source.getIdlePartitionsMap())
                .setNextShardNumber(source.getNextShardNumber())
                .setNextUid(source.getNextUid());
    }

    /** Returns empty while either stream changes. */
    static Optional<Step> step(
            Route route, StreamLayout source, Optional<StreamLayout> known, FollowSourceRequest request) {
        // The copy is read first, so that it is never ahead because of a second copier.
        Optional<StreamState> copy = route.to()
                .state(known.filter(layout -> matches(layout, request)).orElseGet(() -> follow(route, request)));
        long observedMillis = route.time().wallMillis();
        return copy.flatMap(before ->
                route.from().state(source).map(original -> step(route, original, before, request, observedMillis)));
    }

    private static Step step(
            Route route, StreamState source, StreamState before, FollowSourceRequest request, long observedMillis) {
        for (int shard : before.open()) {
            if (!source.has(shard)
                    || before.state(shard).getEndOffset() > source.state(shard).getEndOffset()) {
                if (!route.to().layout(before.name()).getOwner().equals(request.getOwner())) {
                    throw new MillraceException(
                            ErrorCode.UNAVAILABLE, "Stream " + before.name() + " is being promoted.");
                }
                throw new MirrorException("The source of stream " + before.name() + " does not have offset "
                        + before.state(shard).getEndOffset() + " of " + new ShardId(shard)
                        + ", at which the copy ends. " + MirrorStreams.KEEP_THE_COPY);
            }
        }
        Map<Integer, ImportState> states = new TreeMap<>(before.states());
        Parallel.map(
                        before.open(),
                        route.shards(),
                        shard -> new ShardCopy(route, source, before, shard, observedMillis).run())
                .forEach(state -> states.put(state.getShardNumber(), state));
        StreamState after = new StreamState(before.layout(), before.shards(), states);
        List<Integer> copied = after.open().stream()
                .filter(shard -> source.shard(shard).getClosed()
                        && after.state(shard).getEndOffset()
                                == source.state(shard).getEndOffset())
                .toList();
        if (!copied.isEmpty()) {
            follow(
                    route,
                    request.toBuilder()
                            .setStreamUid(after.layout().getStreamUid())
                            .addAllCopiedShards(copied)
                            .build());
        }
        return new Step(source, after, observedMillis, !after.ends().equals(before.ends()));
    }

    /** Spares a call in most rounds, and its line in the access log. */
    private static boolean matches(StreamLayout copy, FollowSourceRequest request) {
        return !request.hasOrigins()
                && copy.getOwner().equals(request.getOwner())
                && copy.getLineage().equals(request.getLineage())
                && copy.getSettings()
                        .equals(request.getSettings().toBuilder()
                                .setEncryptionKeyId(copy.getSettings().getEncryptionKeyId())
                                .build())
                && copy.getNextShardNumber() == request.getNextShardNumber()
                && copy.getIdlePartitionsMap().equals(request.getIdlePartitionsMap());
    }

    private static StreamLayout follow(Route route, FollowSourceRequest request) {
        StreamLayout copy = route.to().calls().call(MirrorStreamServiceGrpc.getFollowSourceMethod(), request);
        if (!request.getOrigins().getDigest().isEmpty()
                && copy.getMirroredOriginsDigest().isEmpty()) {
            throw new MirrorException("This cluster cannot keep the Denies on the source of stream "
                    + copy.getStreamName() + ". Upgrade it, and run 'millrace cluster finalize-upgrade'.");
        }
        return copy;
    }
}
