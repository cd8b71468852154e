package io.millrace.node.job.audit;

import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.id.NodeId;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.comparison.UndecidedRange;
import io.millrace.node.peer.Peers;
import io.millrace.node.replica.GroupReplica;
import io.millrace.proto.internal.v1.ListShareRowsRequest;
import io.millrace.proto.internal.v1.ListShareRowsResponse;
import io.millrace.proto.internal.v1.ListShareRowsResponse.Row;
import io.millrace.proto.storage.v1.ShareRow;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares the rows of share groups with those of the followers. The rows keep changing, so the leader lists its own before and after
 * it asks a follower, whose rows must lie between the two lists. Differences are reported, but not repaired. Only the audit thread uses it.
 */
final class ShareAudit {

    private static final int TRIES = 4;

    private final ClusterView view;
    private final Peers peers;
    private final Timers timers;
    private final Executor thread;

    /** @param notCompared the followers that did not take part, and why */
    record Outcome(List<UndecidedRange> differences, Map<NodeId, String> notCompared) {}

    private record Key(long shardUid, String group) {}

    ShareAudit(ClusterView view, Peers peers, Timers timers, Executor thread) {
        this.view = view;
        this.peers = peers;
        this.timers = timers;
        this.thread = thread;
    }

    /** Reads a replica's rows from its disk, or fails with UNAVAILABLE if it has not applied a log index yet. */
    static ListShareRowsResponse list(GroupReplica replica, long minAppliedIndex) {
        if (replica.log().status().appliedIndex() < minAppliedIndex) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "the replica has not applied all committed entries");
        }
        ListShareRowsResponse.Builder rows = ListShareRowsResponse.newBuilder();
        for (long uid : replica.shares().shards()) {
            for (ShareRow row : replica.shares().of(uid)) {
                rows.addRowsBuilder()
                        .setShardUid(uid)
                        .setShareGroup(row.getGroup())
                        .setEpoch(row.getEpoch())
                        .setVersion(row.getVersion())
                        .setHash(ByteBuffer.wrap(MessageDigests.sha256().digest(row.toByteArray()))
                                .getLong());
            }
        }
        return rows.build();
    }

    /** Compares one follower after another, except those that the pass has found absent. The future completes on the audit thread, and never fails. */
    CompletableFuture<Outcome> run(GroupReplica own, Set<NodeId> members, Map<NodeId, String> absent) {
        Outcome outcome = new Outcome(new ArrayList<>(), new TreeMap<>(absent));
        CompletableFuture<Outcome> done = CompletableFuture.supplyAsync(() -> outcome, thread);
        for (NodeId node : members.stream()
                .filter(member -> !member.equals(view.self()) && !absent.containsKey(member))
                .sorted()
                .toList()) {
            done = done.thenCompose(earlier -> confirmed(own, node))
                    .handleAsync(
                            (found, failure) -> {
                                if (failure == null) {
                                    outcome.differences().addAll(found);
                                } else {
                                    outcome.notCompared()
                                            .put(
                                                    node,
                                                    "did not list its share groups: "
                                                            + GrpcErrors.unwrap(failure)
                                                                    .getMessage());
                                }
                                return outcome;
                            },
                            thread);
        }
        return done;
    }

    /** A row that was created and deleted between the leader's lists looks like a difference, but not twice. */
    private CompletableFuture<List<UndecidedRange>> confirmed(GroupReplica own, NodeId node) {
        return compare(own, node)
                .thenCompose(first -> first.isEmpty()
                        ? CompletableFuture.completedFuture(first)
                        : compare(own, node)
                                .thenApply(second ->
                                        second.stream().filter(first::contains).toList()));
    }

    private CompletableFuture<List<UndecidedRange>> compare(GroupReplica own, NodeId node) {
        ListShareRowsResponse before = list(own, 0);
        ListShareRowsRequest request = ListShareRowsRequest.newBuilder()
                .setGroup(own.group().value())
                .setMinAppliedIndex(own.log().status().commitIndex())
                .build();
        String endpoint = view.endpoint(node).orElseThrow();
        return patiently(() -> peers.shareRows(endpoint, request), TRIES)
                .thenCompose(theirs -> current(own).thenApply(after -> differences(node, before, theirs, after)));
    }

    /** A follower may have applied more than the leader has, but not more than it has committed. */
    private CompletableFuture<ListShareRowsResponse> current(GroupReplica own) {
        return own.log().readBarrier().thenCompose(leads -> {
            long committed = own.log().status().commitIndex();
            return patiently(() -> CompletableFuture.supplyAsync(() -> list(own, committed), thread), TRIES);
        });
    }

    private CompletableFuture<ListShareRowsResponse> patiently(
            Supplier<CompletableFuture<ListShareRowsResponse>> listing, int tries) {
        return listing.get().exceptionallyCompose(failure -> {
            if (tries == 1 || GrpcErrors.fromStatus(failure).code() != ErrorCode.UNAVAILABLE) {
                return CompletableFuture.failedFuture(failure);
            }
            CompletableFuture<Boolean> paused = new CompletableFuture<>();
            timers.after(Auditor.CATCH_UP, () -> paused.complete(true));
            return paused.thenCompose(over -> patiently(listing, tries - 1));
        });
    }

    /** Returns an entry for each row that a follower cannot have had between the leader's two lists. Pure. */
    static List<UndecidedRange> differences(
            NodeId node, ListShareRowsResponse before, ListShareRowsResponse theirs, ListShareRowsResponse after) {
        Map<Key, Row> first = byKey(before);
        Map<Key, Row> other = byKey(theirs);
        Map<Key, Row> last = byKey(after);
        Row none = Row.getDefaultInstance();
        return Stream.concat(first.keySet().stream(), other.keySet().stream())
                .distinct()
                .filter(key -> !isBetween(
                        first.getOrDefault(key, none), other.getOrDefault(key, none), last.getOrDefault(key, none)))
                .map(key -> new UndecidedRange(
                        key.shardUid(),
                        0,
                        0,
                        "node " + node + " and the leader disagree about the progress of share group " + key.group()
                                + " in this shard",
                        0))
                .toList();
    }

    /** A row that was created, reset or deleted meanwhile is left to the next audit. */
    private static boolean isBetween(Row first, Row row, Row last) {
        return row.equals(first)
                || row.equals(last)
                || first.getEpoch() != last.getEpoch()
                || (row.getVersion() > first.getVersion() && row.getVersion() < last.getVersion());
    }

    private static Map<Key, Row> byKey(ListShareRowsResponse list) {
        return list.getRowsList().stream()
                .collect(Collectors.toMap(row -> new Key(row.getShardUid(), row.getShareGroup()), row -> row));
    }
}
