package io.millrace.node.read;

import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.SequenceNumber;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.peer.Origin;
import io.millrace.node.peer.Tip;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.shard.MoveState;
import io.millrace.node.shard.OpenTransaction;
import io.millrace.proto.api.v1.EndOfWrites;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Turns what a reader asks for into an offset. A follower may lag behind what was acknowledged, so whatever depends on the
 * shard's tip is asked at the leader. Thread-safe.
 */
public final class PositionResolver {

    private final ServingContext context;
    private final ClusterView view;
    private final ShardReader reader;

    /**
     * Where a reader begins.
     *
     * @param end known only for LATEST
     */
    public record Position(long offset, Optional<EndOfWrites> end) {
        Position(long offset) {
            this(offset, Optional.empty());
        }
    }

    public PositionResolver(ServingContext context, ShardReader reader) {
        this.reader = reader;
        this.context = context;
        this.view = context.view();
    }

    /**
     * Offset of the first record to read.
     *
     * @return fails with INVALID_ARGUMENT for a position that does not fit the shard, NO_LEADER or NOT_LEADER when the tip
     *     is asked for and nobody can tell it
     */
    public CompletableFuture<Long> resolve(StreamInfo stream, ShardInfo shard, StartPosition start, Origin origin) {
        return locate(stream, shard, start, origin).thenApply(Position::offset);
    }

    /** As {@link #resolve}, with the end of the shard. */
    public CompletableFuture<Position> locate(StreamInfo stream, ShardInfo shard, StartPosition start, Origin origin) {
        try {
            start.check(context.env().time().wallMillis());
            return switch (start.type()) {
                case TRIM_HORIZON -> CompletableFuture.completedFuture(new Position(horizon(shard)));
                case LATEST, AT_TIMESTAMP -> atLeader(stream, shard, start, origin);
                case AT_SEQUENCE_NUMBER, AFTER_SEQUENCE_NUMBER -> bySequence(stream, shard, start, origin);
            };
        } catch (MillraceException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Readers that begin below the horizon are moved up to it, so 0 is right where there is no replica. */
    private long horizon(ShardInfo shard) {
        return local(shard).map(local -> local.offsets().first()).orElse(0L);
    }

    private CompletableFuture<Position> bySequence(
            StreamInfo stream, ShardInfo shard, StartPosition start, Origin origin) {
        long offset = offsetOf(stream, shard, start.sequenceNumber());
        boolean known = local(shard).filter(v -> offset < v.offsets().end()).isPresent();
        return known
                ? CompletableFuture.completedFuture(new Position(afterIfAsked(start, offset)))
                : atLeader(stream, shard, start, origin);
    }

    private CompletableFuture<Position> atLeader(
            StreamInfo stream, ShardInfo shard, StartPosition start, Origin origin) {
        Optional<GroupReplica> leading =
                view.replica(shard.group()).filter(r -> r.log().leadership().ready());
        return leading.isPresent()
                ? context.tips()
                        .of(leading.get(), shard.uid())
                        .thenCompose(known -> asLeader(leading.get(), known, stream, shard, start, origin))
                : elsewhere(stream, shard, start, origin);
    }

    /** Another server may lead by now, and this one not know it: then it does not know the end either. */
    private CompletableFuture<Position> asLeader(
            GroupReplica replica,
            Optional<Tip> known,
            StreamInfo stream,
            ShardInfo shard,
            StartPosition start,
            Origin origin) {
        if (replica.shard(shard.uid()).filter(local -> local.move().isLeaving()).isPresent()) {
            return CompletableFuture.failedFuture(MoveState.REJECTION.toException());
        }
        long applied = replica.shard(shard.uid())
                .map(local -> local.offsets().stable())
                .orElse(0L);
        if (known.filter(tip -> tip.nextOffset() > applied).isPresent()) {
            return elsewhere(stream, shard, start, origin);
        }
        try {
            return tip(replica, stream, shard, start);
        } catch (MillraceException refusal) {
            // A number may be of a record that only the next leader has.
            return CompletableFuture.failedFuture(
                    known.isPresent() ? refusal : Refusals.notLeader(view, shard.group()));
        }
    }

    private CompletableFuture<Position> elsewhere(
            StreamInfo stream, ShardInfo shard, StartPosition start, Origin origin) {
        MillraceException notLeader = Refusals.notLeader(view, shard.group());
        return origin == Origin.CLIENT && notLeader.leaderEndpoint().isPresent()
                ? context.peers()
                        .iterator(notLeader.leaderEndpoint().get(), request(stream, shard, start))
                        .thenApply(answer -> new Position(
                                SequenceNumber.parse(answer.getSequenceNumber()).offset(),
                                answer.hasEnd() ? Optional.of(answer.getEnd()) : Optional.empty()))
                : CompletableFuture.failedFuture(notLeader);
    }

    private CompletableFuture<Position> tip(
            GroupReplica replica, StreamInfo stream, ShardInfo shard, StartPosition start) {
        ShardView tip = replica.shard(shard.uid())
                .orElseThrow(
                        () -> Refusals.shardNotFound(stream.name(), shard.id().toString()));
        return switch (start.type()) {
            case TRIM_HORIZON ->
                CompletableFuture.completedFuture(new Position(tip.offsets().first()));
            case LATEST -> CompletableFuture.completedFuture(latest(replica, shard, tip));
            case AT_TIMESTAMP ->
                reader.seek(replica, shard.uid(), start.timestampMillis()).thenApply(Position::new);
            case AT_SEQUENCE_NUMBER, AFTER_SEQUENCE_NUMBER ->
                CompletableFuture.completedFuture(new Position(sequenceAtTip(tip, stream, shard, start)));
        };
    }

    private static Position latest(GroupReplica replica, ShardInfo shard, ShardView tip) {
        EndOfWrites.Builder end =
                EndOfWrites.newBuilder().setOffset(tip.offsets().end());
        replica.transactions().openIn(shard.uid()).stream()
                .min(Comparator.comparingLong(OpenTransaction::firstOffset))
                .ifPresent(oldest -> end.setProducerId(oldest.id().producerId()));
        return new Position(tip.offsets().stable(), Optional.of(end.build()));
    }

    private static long sequenceAtTip(ShardView tip, StreamInfo stream, ShardInfo shard, StartPosition start) {
        long offset = offsetOf(stream, shard, start.sequenceNumber());
        if (offset == SequenceNumber.END_OFFSET && tip.sealed()) {
            return tip.offsets().end();
        }
        // The next record's number is a valid start too: subscriptions continue there, and a new shard starts there.
        boolean valid = start.type() == StartPosition.Type.AT_SEQUENCE_NUMBER
                ? offset <= tip.offsets().end()
                : offset < tip.offsets().end();
        if (!valid) {
            throw Refusals.invalid(used(stream, shard, start.sequenceNumber()) + " is invalid.");
        }
        return afterIfAsked(start, offset);
    }

    private static long afterIfAsked(StartPosition start, long offset) {
        return start.type() == StartPosition.Type.AFTER_SEQUENCE_NUMBER ? offset + 1 : offset;
    }

    private static long offsetOf(StreamInfo stream, ShardInfo shard, String number) {
        SequenceNumber parsed;
        try {
            parsed = SequenceNumber.parse(number);
        } catch (MillraceException e) {
            throw Refusals.invalid(used(stream, shard, number) + " is invalid.");
        }
        if (parsed.shardNumber() != shard.id().number()) {
            throw Refusals.invalid("Invalid StartingSequenceNumber. It encodes "
                    + new ShardId(parsed.shardNumber())
                    + ", while it was used in a call to a shard with " + shard.id());
        }
        if (parsed.epochSeconds() != shard.epochSeconds()) {
            throw Refusals.invalid(
                    used(stream, shard, number) + " is invalid because it did not come from this stream.");
        }
        return parsed.offset();
    }

    private static String used(StreamInfo stream, ShardInfo shard, String number) {
        return "StartingSequenceNumber " + number + " used in GetShardIterator on shard " + shard.id() + " in stream "
                + stream.name() + " under account " + Refusals.ACCOUNT;
    }

    private Optional<ShardView> local(ShardInfo shard) {
        return view.replica(shard.group()).flatMap(replica -> replica.shard(shard.uid()));
    }

    private static GetShardIteratorRequest request(StreamInfo stream, ShardInfo shard, StartPosition start) {
        return GetShardIteratorRequest.newBuilder()
                .setStreamName(stream.name())
                .setShardId(shard.id().toString())
                .setStart(StartingPosition.newBuilder()
                        .setType(StartType.valueOf(start.type().name()))
                        .setSequenceNumber(start.sequenceNumber())
                        .setTimestampMillis(start.timestampMillis()))
                .build();
    }
}
