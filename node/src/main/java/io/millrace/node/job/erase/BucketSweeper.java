package io.millrace.node.job.erase;

import io.millrace.common.erasure.ErasedRecords;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.BlockCipher;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.job.tier.UnusedObjects;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.internal.v1.BucketSweep;
import io.millrace.proto.internal.v1.ErasureState;
import io.millrace.proto.storage.v1.ObjectRow;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Does the phase of an erasure that goes through the stream's folders in the tier. Only the leader of a shard knows which of
 * its objects are in use, so the sweep moves from group to group. It blocks, and runs on one thread.
 */
final class BucketSweeper {

    private final ClusterView view;
    private final MetadataFreshness freshness;
    private final ShardRewriter rewriter;
    private final UnusedObjects objects;

    BucketSweeper(ClusterView view, MetadataFreshness freshness, ShardRewriter rewriter, UnusedObjects objects) {
        this.view = view;
        this.freshness = freshness;
        this.rewriter = rewriter;
        this.objects = objects;
    }

    /** @param waitingFor a sentence, or empty */
    record Step(ErasureState state, boolean done, long searchedBytes, String waitingFor) {}

    /** Searches about a number of bytes. */
    Step step(GroupReplica replica, StreamInfo stream, ErasedRecords records, ErasureState state, long maxBytes) {
        NavigableSet<String> folders = objects.folders(
                DeletedStreams.publicName(stream),
                Stream.concat(Stream.of(stream.uid()), replaced(view.image(), stream))
                        .collect(Collectors.toSet()));
        if (objects.isUnconfirmed()) {
            return new Step(
                    state,
                    false,
                    0,
                    "Node " + view.self() + " has just started, and is checking that no copy of it uses the tier.");
        }
        ErasureState.Builder next = state.toBuilder();
        BucketSweep sweep = state.getSweep();
        // The client holds the state, so a folder counts only if it is one of this stream.
        if (folders.contains(sweep.getFolder())) {
            if (!sweep.getVersions()) {
                return new Page(replica, stream.uid(), records, next).search(maxBytes);
            }
            Optional<String> position = objects.deleteOldVersions(
                    replica, sweep.getFolder(), sweep.getAfter(), remains -> Remains.add(next, remains));
            if (position.isPresent()) {
                next.getSweepBuilder().setAfter(position.get());
                return new Step(next.build(), false, 0, "");
            }
        }
        String folder = folders.higher(sweep.getFolder());
        if (folder != null) {
            next.getSweepBuilder().setFolder(folder).clearAfter().clearVersions();
        }
        return new Step(next.build(), folder == null, 0, "");
    }

    /** Returns the UIDs of the streams of this name that a rejoin has replaced, and that are gone. */
    private static Stream<Long> replaced(MetadataImage image, StreamInfo stream) {
        return image.streams().values().stream()
                .flatMap(copy -> CopyOrigins.stored(copy).stream())
                .filter(origin -> origin.getKind() == CopyOrigins.Kind.DIVERGED.stored()
                        && origin.getStreamName().equals(DeletedStreams.publicName(stream)))
                .map(CopyOrigins::localUid)
                .filter(uid -> uid != 0 && image.stream(uid).isEmpty());
    }

    /** The search of one part of a listing. */
    private final class Page {
        private final GroupReplica replica;
        private final long streamUid;
        private final ErasedRecords records;
        private final ErasureState.Builder next;
        private long searchedBytes;

        Page(GroupReplica replica, long streamUid, ErasedRecords records, ErasureState.Builder next) {
            this.replica = replica;
            this.streamUid = streamUid;
            this.next = next;
            this.records = records;
        }

        Step search(long maxBytes) {
            BucketSweep.Builder sweep = next.getSweepBuilder();
            UnusedObjects.Listing listing = objects.list(sweep.getFolder(), sweep.getAfter());
            // Whatever was listed had been planned before, so the metadata and the replica know of it after this.
            MetadataImage image = ErasureSteps.confirmed(view, freshness);
            replica.log().readBarrier().join();
            if (image.processes().values().stream().anyMatch(process -> process.streamUid() == streamUid)) {
                return result("Waiting for a change of the stream's shards.");
            }
            Map<Long, GroupId> owners = image.stream(streamUid).stream()
                    .flatMap(stream -> stream.allShards().stream())
                    .collect(Collectors.toMap(ShardInfo::uid, ShardInfo::group));
            Map<Long, Integer> numbers = image.stream(streamUid).stream()
                    .flatMap(stream -> stream.allShards().stream())
                    .collect(
                            Collectors.toMap(ShardInfo::uid, shard -> shard.id().number()));
            for (List<ObjectRow> revisions : listing.objects()) {
                ObjectRow object = revisions.get(0);
                GroupId owner = owners.getOrDefault(object.getShardUid(), replica.group());
                if (!owner.equals(replica.group()) || searchedBytes >= maxBytes) {
                    sweep.setGroup(owner.value());
                    return result("");
                }
                // The rows of a shard's objects arrive at the end of a move, and leave after it.
                boolean here = isSettledHere(object);
                boolean used = UnusedObjects.isUsed(replica, object);
                if (owners.containsKey(object.getShardUid()) && !(here && isSettledHere(object))) {
                    return result("Waiting for the move of a partition, which 'millrace cluster balance' shows.");
                }
                if (!used
                        && (object.getStreamUid() == streamUid
                                || image.stream(object.getStreamUid()).isEmpty())) {
                    objects.erase(replica, revisions, block -> edit(object, numbers.get(object.getShardUid()), block))
                            .ifPresent(remains -> Remains.add(next, remains));
                }
                sweep.setAfter(UnusedObjects.after(object));
            }
            sweep.setAfter(listing.next().orElse("")).setVersions(listing.next().isEmpty());
            return result("");
        }

        private boolean isSettledHere(ObjectRow object) {
            return replica.shard(object.getShardUid())
                    .filter(shard -> !shard.move().isMoving())
                    .isPresent();
        }

        /** @param shardNumber null if the shard is gone */
        private Optional<List<StoredBlock>> edit(ObjectRow object, @Nullable Integer shardNumber, StoredBlock block) {
            searchedBytes += block.rawSize();
            if (block.header().isEncrypted() && !isKnown(BlockCipher.keyOf(block.bytes()))) {
                throw new MillraceException(
                        ErrorCode.KEY_NOT_FOUND, "Their data key belongs to a deleted stream or to another cluster.");
            }
            ErasureFilter filter = new ErasureFilter((offset, record) ->
                    shardNumber == null ? records.judge(record) : records.judge(shardNumber, offset, record));
            Optional<List<StoredBlock>> edited = rewriter.without(object.getShardUid(), block, filter);
            if (!filter.mixed().isEmpty()) {
                Remains.add(
                        next,
                        "Unused objects below " + next.getSweep().getFolder()
                                + " have KPL aggregates that mix a key with others. Erasing with aggregates removes those whole.");
            }
            return edited;
        }

        private boolean isKnown(BlockCipher.KeyId key) {
            return view.image().stream(key.streamUid())
                    .filter(stream ->
                            key.generation() <= stream.options().encryption().getKeysCount())
                    .isPresent();
        }

        private Step result(String waitingFor) {
            return new Step(next.build(), false, searchedBytes, waitingFor);
        }
    }
}
