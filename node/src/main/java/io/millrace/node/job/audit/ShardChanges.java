package io.millrace.node.job.audit;

import io.millrace.common.error.MillraceException;
import io.millrace.node.comparison.AuditRange;
import io.millrace.node.comparison.AuditScope;
import io.millrace.node.comparison.AuditState;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.read.ReplicaSpace;
import io.millrace.node.replica.state.ShardView;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds the ranges of one replica that a pass compares. Arrival times tell which records are new. Nothing stored tells when blocks
 * were replaced or moved here, so every replica watches its shards for that. Only the audit thread uses it.
 */
final class ShardChanges {

    private static final long NEVER = Long.MIN_VALUE;

    private Map<Long, Seen> seen = Map.of();
    private boolean watching;
    private @Nullable Search lastSearch;

    private record Seen(long generation, long local, long rewrittenMillis) {}

    private record Search(AuditScope scope, long shardUid, long offset) {}

    /** Notes the shards that have appeared, or changed other than by appends and trims, since the last call. */
    void watch(Collection<ShardView> shards, long nowMillis) {
        Map<Long, Seen> now = new HashMap<>();
        for (ShardView shard : shards) {
            Seen before = seen.get(shard.uid());
            long local = shard.offsets().local();
            long rewritten = watching ? nowMillis : NEVER;
            if (before != null && before.generation() == shard.generation() && before.local() <= local) {
                rewritten = before.rewrittenMillis();
            }
            now.put(shard.uid(), new Seen(shard.generation(), local, rewritten));
        }
        seen = now;
        // A replica that is still opening has no shards.
        watching |= !shards.isEmpty();
    }

    /** Returns the first part of the rest of a shard that the running pass compares. */
    Optional<AuditRange> firstPart(GroupReplica replica, AuditState state, AuditRange rest) {
        AuditScope scope = state.running().orElseThrow().scope();
        long uid = rest.shardUid();
        Seen shard = seen.get(uid);
        if (!scope.isIncremental() || (shard != null && shard.rewrittenMillis() > scope.sinceMillis())) {
            return Optional.of(rest);
        }
        long changedFrom = firstNew(replica, scope, uid);
        return scope.firstPart(rest, changedFrom, state.undecided())
                .map(part -> new AuditRange(uid, part.from(), Math.min(rest.to(), endOfLastBlock(replica, part))));
    }

    private long firstNew(GroupReplica replica, AuditScope scope, long uid) {
        Search search = lastSearch;
        if (search == null || search.shardUid() != uid || !search.scope().equals(scope)) {
            try {
                search = new Search(scope, uid, replica.records().offsetAt(uid, scope.newSinceMillis()));
            } catch (MillraceException unreadable) {
                search = new Search(scope, uid, 0);
            }
            lastSearch = search;
        }
        return search.offset();
    }

    /** A gap or a compacted block can span thousands of stripes, which should not cost a request each. */
    private static long endOfLastBlock(GroupReplica replica, AuditRange part) {
        try {
            return replica.maintenance().space().sizes(part.shardUid(), part.to() - 1, 1).stream()
                    .mapToLong(ReplicaSpace.BlockSize::to)
                    .reduce(part.to(), Math::max);
        } catch (MillraceException reportedByTheComparison) {
            return part.to();
        }
    }
}
