package io.millrace.cli.record;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Pause;
import io.millrace.client.ShardDescription;
import io.millrace.client.TopicDescription;
import io.millrace.client.TransactionDescription;
import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.formats.search.HeldBack;
import io.millrace.formats.search.ShardCalls;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Finds, names and awaits the open transactions at which a reader of a stream stops. */
final class OpenTransactions {

    private final ConnectionOptions connection;
    private final Cluster cluster;
    private final String stream;

    OpenTransactions(ConnectionOptions connection, Cluster cluster, String stream) {
        this.connection = connection;
        this.cluster = cluster;
        this.stream = stream;
    }

    static ShardCalls calls(Cluster cluster, String stream) {
        ClusterCalls calls = ClusterCalls.of(cluster.client());
        return new ShardCalls(
                stream,
                request -> calls.call(StreamServiceGrpc.getGetShardIteratorMethod(), request),
                request -> calls.call(StreamServiceGrpc.getGetRecordsMethod(), request));
    }

    /** Returns what is held back now. If that cannot be found out, it warns. */
    HeldBack find(Predicate<String> shardIds) {
        return find(shardIds, error -> true);
    }

    private HeldBack find(Predicate<String> shardIds, Predicate<ErrorCode> onlyWarns) {
        Optional<TopicDescription.Partitioning> partitioning = partitioning();
        if (partitioning.equals(Optional.of(TopicDescription.Partitioning.UNDECIDED))) {
            return HeldBack.NONE;
        }
        try {
            return HeldBack.in(
                    calls(cluster, stream),
                    cluster.admin().listShards(stream).stream()
                            .map(ShardDescription::shardId)
                            .filter(shardIds)
                            .toList());
        } catch (MillraceException e) {
            if (!onlyWarns.test(e.code())) {
                throw e;
            }
            connection.warn("Whether an open transaction holds back records could not be checked: " + e.getMessage());
            return HeldBack.NONE;
        }
    }

    /** Only Kafka clients have transactions, and their first write decides the partitioning. */
    private Optional<TopicDescription.Partitioning> partitioning() {
        try {
            return Optional.of(cluster.topics().describe(stream).partitioning());
        } catch (MillraceException e) {
            return Optional.empty();
        }
    }

    String describe(HeldBack held) {
        return held.describe(() -> cluster.transactions().listUnfinished(Duration.ZERO).stream()
                .collect(
                        Collectors.toMap(TransactionDescription::producerId, TransactionDescription::id, (a, b) -> a)));
    }

    /**
     * Waits until readers get the records that are stored now.
     *
     * @throws CommandFailure if that takes longer than the timeout
     */
    void await(Predicate<String> shardIds, Duration timeout) {
        Environment environment = connection.context().environment();
        long start = environment.time().monotonicNanos();
        HeldBack held = find(shardIds, ErrorCode.ACCESS_DENIED::equals);
        if (!held.isEmpty()) {
            connection.remark("Waiting, because " + describe(held) + ".");
        }
        while (!held.isEmpty()) {
            if (Duration.ofNanos(environment.time().monotonicNanos() - start).compareTo(timeout) > 0) {
                throw CommandFailure.refused("After " + Human.duration(timeout) + ", " + describe(held)
                        + ". Try again later, or end it with `millrace transaction abort`.");
            }
            Pause.of(Duration.ofMillis(200), environment);
            held = HeldBack.before(calls(cluster, stream), held.ends());
        }
    }
}
