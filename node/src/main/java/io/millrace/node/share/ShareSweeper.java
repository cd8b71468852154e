package io.millrace.node.share;

import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.partition.LedPartition;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.proto.storage.v1.ShareRange;
import io.millrace.proto.storage.v1.ShareRow;
import io.millrace.proto.storage.v1.ShareWrite;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Looks after the stored rows of share groups that no consumer may be using. It deletes those whose group was reset or deleted, and
 * loads those that still have dead letters to write. It blocks. One thread.
 */
final class ShareSweeper {
    private static final int MAX_DELETIONS = 2_000;

    private final ClusterView view;
    private final MetadataFreshness freshness;
    private final ShareDefinitions definitions;
    private final LedShares shares;

    /** A row without its ranges. */
    private record Found(GroupReplica replica, ShardView shard, ShareRow row, boolean hasDeadLetters) {}

    ShareSweeper(ClusterView view, MetadataFreshness freshness, ShareDefinitions definitions, LedShares shares) {
        this.view = view;
        this.freshness = freshness;
        this.definitions = definitions;
        this.shares = shares;
    }

    void run() {
        definitions.forgetUnused();
        // The rows are read before the controllers are asked, so a start that the response lacks has been removed.
        Map<String, List<Found>> byGroup = view.image().groups().keySet().stream()
                .flatMap(group -> view.replica(group).stream())
                .filter(replica -> replica.log().leadership().ready())
                .flatMap(ShareSweeper::rows)
                .collect(Collectors.groupingBy(found -> found.row().getGroup()));
        if (byGroup.isEmpty() || !freshness.confirm().join()) {
            return;
        }
        Map<GroupReplica, List<ShareWrite>> deletions = new HashMap<>();
        byGroup.forEach((name, rows) -> {
            ShareDefinition group = definitions.confirmed(name).join();
            for (Found found : rows) {
                ShareRow row = found.row();
                if (group.isObsolete(
                        new ShareDefinition.Key(found.shard().streamUid(), row.getPartition()), row.getEpoch())) {
                    deletions
                            .computeIfAbsent(found.replica(), replica -> new ArrayList<>())
                            .add(ShareWrite.newBuilder()
                                    .setShardUid(found.shard().uid())
                                    .setRow(row.toBuilder().setVersion(row.getVersion() + 1))
                                    .setDelete(true)
                                    .build());
                } else if (found.hasDeadLetters()) {
                    LedPartition.ifLed(view, found.shard().streamUid(), row.getPartition())
                            .ifPresent(partition -> {
                                // A partition that is moving is found again by a later run.
                                var unused = CompletableFuture.completedFuture(partition)
                                        .thenCompose(it -> shares.open(group, it));
                            });
                }
            }
        });
        deletions.forEach((replica, writes) -> ShareWriter.propose(
                        replica, writes.subList(0, Math.min(writes.size(), MAX_DELETIONS)))
                .join());
    }

    private static Stream<Found> rows(GroupReplica replica) {
        return replica.shares().shards().stream()
                .flatMap(uid -> replica.shard(uid).stream())
                .filter(shard -> !shard.move().isFrozen())
                .flatMap(shard -> replica.shares().of(shard.uid()).stream()
                        .map(row -> new Found(
                                replica,
                                shard,
                                row.toBuilder().clearUnfinished().build(),
                                row.getUnfinishedList().stream()
                                        .anyMatch(range -> range.getState() != ShareRange.State.AVAILABLE))));
    }
}
