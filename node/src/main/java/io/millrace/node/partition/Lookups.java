package io.millrace.node.partition;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.peer.Tip;
import io.millrace.node.serving.ServingContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the partitions of a request so that no answer is stale. A consumer resets its position after a wrong "out of range",
 * and starts in the wrong place after a wrong end offset. Thread-safe.
 */
public final class Lookups {
    private static final int MAX_PARTITIONS = 100_000;

    private final ServingContext context;
    private final MetadataFreshness freshness;
    private final Executor executor;

    /** @param executor continues after the controller has been asked; may throw OVERLOADED */
    public Lookups(ServingContext context, MetadataFreshness freshness, Executor executor) {
        this.context = context;
        this.freshness = freshness;
        this.executor = executor;
    }

    /** Throws VALIDATION for a request with too many partitions. */
    static void checkCount(int partitions) {
        if (partitions > MAX_PARTITIONS) {
            throw new MillraceException(
                    ErrorCode.VALIDATION,
                    "the request names " + partitions + " partitions; the limit is " + MAX_PARTITIONS);
        }
    }

    public LedPartition find(String stream, int partition, int leaderEpoch) {
        return LedPartition.find(context.view(), stream, partition, leaderEpoch);
    }

    /** Looks up each item. A failure that newer metadata could remove is reported only after the controller has confirmed it. */
    <T> CompletableFuture<List<Lookup>> all(List<T> items, Function<T, LedPartition> find) {
        return all(items, find, Lookup::dependsOnMetadata);
    }

    /** @param doubtful selects the results that need confirmed metadata */
    <T> CompletableFuture<List<Lookup>> all(List<T> items, Function<T, LedPartition> find, Predicate<Lookup> doubtful) {
        return withFreshMetadata(() -> CompletableFuture.completedFuture(each(items, find)), doubtful);
    }

    /**
     * Like {@link #all}, for reads. When the future completes, each partition's replica has applied everything that was acknowledged
     * before this call, unless it is a follower.
     *
     * @param check runs once that is so, and may throw a {@link PartitionException}
     * @param doubtful selects the results that need confirmed metadata
     */
    public <T> CompletableFuture<List<Lookup>> current(
            List<T> items,
            Function<T, LedPartition> find,
            BiConsumer<T, LedPartition> check,
            Predicate<Lookup> doubtful) {
        return withFreshMetadata(
                () -> led(each(items, find)).thenApply(found -> {
                    List<Lookup> checked = new ArrayList<>(found.size());
                    for (int i = 0; i < found.size(); i++) {
                        T item = items.get(i);
                        Lookup lookup = found.get(i);
                        checked.add(Lookup.of(() -> {
                            check.accept(item, lookup.get());
                            return lookup.get();
                        }));
                    }
                    return checked;
                }),
                doubtful);
    }

    private CompletableFuture<List<Lookup>> withFreshMetadata(
            Supplier<CompletableFuture<List<Lookup>>> attempt, Predicate<Lookup> doubtful) {
        return attempt.get()
                .thenCompose(first -> first.stream().noneMatch(doubtful)
                        ? CompletableFuture.completedFuture(first)
                        : freshness
                                .confirm()
                                .thenComposeAsync(
                                        confirmed -> attempt.get()
                                                .thenApply(
                                                        second -> confirmed ? second : unconfirmed(second, doubtful)),
                                        executor));
    }

    private static List<Lookup> unconfirmed(List<Lookup> lookups, Predicate<Lookup> doubtful) {

        return lookups.stream()
                .map(lookup -> doubtful.test(lookup) ? Lookup.UNCONFIRMED : lookup)
                .toList();
    }

    private static <T> List<Lookup> each(List<T> items, Function<T, LedPartition> find) {
        List<Lookup> lookups = new ArrayList<>(items.size());
        items.forEach(item -> lookups.add(Lookup.of(() -> find.apply(item))));
        return lookups;
    }

    /** Confirms the leadership of each group once. The end of an idle partition is in the metadata and needs no leader. */
    private CompletableFuture<List<Lookup>> led(List<Lookup> lookups) {
        Map<GroupId, CompletableFuture<Optional<Tip>>> tips = new HashMap<>();
        for (Lookup lookup : lookups) {
            lookup.found()
                    .filter(partition -> !partition.followed())
                    .ifPresent(partition -> partition
                            .openShard()
                            .filter(shard ->
                                    partition.replica().shard(shard.uid()).isPresent())
                            .ifPresent(shard -> tips.computeIfAbsent(
                                    shard.group(), group -> context.tips().of(partition.replica(), shard.uid()))));
        }
        return CompletableFuture.allOf(tips.values().toArray(CompletableFuture[]::new))
                .thenApply(done -> lookups.stream()
                        .map(lookup -> lookup.found()
                                .filter(partition -> !partition.info().isIdle()
                                        && !partition.followed()
                                        && !isConfirmed(
                                                partition,
                                                tips.get(partition.info().group())))
                                .map(partition -> Lookup.failed(PartitionException.retry(
                                        "this node cannot confirm that it leads " + partition)))
                                .orElse(lookup))
                        .toList());
    }

    private static boolean isConfirmed(LedPartition partition, @Nullable CompletableFuture<Optional<Tip>> tip) {
        return tip != null && tip.join().isPresent() && partition.isStillLed();
    }
}
