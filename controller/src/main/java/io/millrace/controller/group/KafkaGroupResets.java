package io.millrace.controller.group;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.coordination.job.GroupBackend;
import io.millrace.controller.group.lag.GroupLag;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.kafkagroup.command.KafkaGroupHandler;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.controller.position.GrpcOffsetSearch;
import io.millrace.controller.position.ShardChain;
import io.millrace.proto.api.v1.OffsetChange;
import io.millrace.proto.api.v1.PartitionOffsetQuery;
import io.millrace.proto.api.v1.ResetGroupOffsetsResponse;
import io.millrace.proto.storage.v1.GroupStreamStart;
import io.millrace.proto.storage.v1.KafkaGroupCommand;
import io.millrace.proto.storage.v1.KafkaOffsetCommit;
import io.millrace.proto.storage.v1.KafkaOffsetDeletion;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Plans and makes one reset of a Kafka consumer group or share group. It does not block. */
final class KafkaGroupResets {

    private static final String PARTITION = "partition";

    /** A share group with this start begins where {@code share.auto.offset.reset} says. */
    private static final long NO_OFFSET = -1;

    private final GroupBackend backend;
    private final GrpcOffsetSearch search;
    private final KafkaGroup group;
    private final ResetTargets targets;
    private final MetadataImage image;
    private final List<ShardChain> chains;

    KafkaGroupResets(GroupBackend backend, GrpcOffsetSearch search, KafkaGroup group, ResetTargets targets) {
        this.backend = backend;
        this.search = search;
        this.group = group;
        this.targets = targets;
        image = backend.image();
        chains = targets.streams().stream().flatMap(this::chains).toList();
    }

    /**
     * What is known of a partition before the reset.
     *
     * @param oldest its first record
     */
    private record Before(ShardChain.Mark oldest, OptionalLong committed, long passed) {}

    /**
     * Makes the reset.
     *
     * @param lag the group's present lag, which has its offsets
     * @param creator whose quota a group that does not exist yet counts toward
     */
    CompletableFuture<ResetGroupOffsetsResponse.Builder> reset(List<GroupLag.PartitionLag> lag, String creator) {
        KafkaGroupHandler.requireEmpty(group);
        return marks(i -> chains.get(i).from(LeasePosition.TRIM_HORIZON))
                .thenApply(oldest -> before(oldest, lag))
                .thenCompose(before -> offsets(before)
                        .thenCompose(offsets -> marks(
                                        i -> chains.get(i).from(offsets.get(i).orElse(0)))
                                .thenApply(after -> plan(before, offsets, after))))
                .thenCompose(plan -> targets.dryRun()
                        ? CompletableFuture.completedFuture(plan)
                        : store(plan.getChangesList(), creator).thenApply(done -> plan));
    }

    private Stream<ShardChain> chains(String name) {
        StreamInfo stream = StreamPartition.topic(image, name)
                .orElseThrow(
                        () -> new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "Stream " + name + " not found."));
        List<PartitionInfo> partitions = Partitions.all(stream);
        Map<Integer, OptionalLong> named = targets.offsets().get(name);
        if (named != null) {
            for (int number : named.keySet()) {
                if (number < 0 || number >= partitions.size()) {
                    throw new MillraceException(
                            ErrorCode.INVALID_ARGUMENT,
                            "Topic '" + name + "' has no partition " + number
                                    + ". Check that the offsets come from this cluster.");
                }
            }
        }
        return partitions.stream()
                .filter(partition -> named == null || named.containsKey(partition.number()))
                .map(partition -> ShardChain.of(stream, partition));
    }

    private CompletableFuture<List<ShardChain.Mark>> marks(IntFunction<Map<ShardInfo, LeasePosition>> positions) {
        return ShardChain.measure(
                        backend.meter(), IntStream.range(0, chains.size()).mapToObj(positions))
                .thenApply(measures -> chains.stream()
                        .map(chain -> chain.mark(measures).orElseThrow(() -> chain.unmeasured(PARTITION)))
                        .toList());
    }

    private List<Before> before(List<ShardChain.Mark> oldest, List<GroupLag.PartitionLag> lag) {
        Map<String, GroupLag.PartitionLag> lags = new HashMap<>();
        lag.forEach(
                it -> lags.put(it.partition().stream() + "/" + it.partition().number(), it));
        return each(i -> {
            ShardChain chain = chains.get(i);
            ShardChain.Mark first = oldest.get(i);
            GroupLag.PartitionLag known = lags.get(chain.stream().name() + "/" + chain.number());
            if (known == null) {
                return new Before(first, OptionalLong.empty(), first.passed());
            }
            GroupLag.Backlog backlog = known.backlog().orElseThrow(() -> chain.unmeasured(PARTITION));
            OptionalLong committed = known.partition().committed();
            // A client can commit an offset beyond the end.
            long passed = Math.min(first.end(), backlog.endOffset() - backlog.records());
            return new Before(first, committed, committed.isPresent() ? passed : first.passed());
        });
    }

    /** Returns the new offset of each partition. */
    private CompletableFuture<List<OptionalLong>> offsets(List<Before> before) {
        CompletableFuture<List<ShardChain.Mark>> arrivals = targets.byTimestamp()
                        || targets.starts().values().stream().noneMatch(GroupStreamStart::hasTimestampMillis)
                ? CompletableFuture.completedFuture(List.of())
                : marks(i -> chains.get(i).from(new LeasePosition.AtTimestamp(start(i).getTimestampMillis())));
        return search().thenCombine(
                        arrivals,
                        (found, arrived) -> each(i -> {
                            long end = before.get(i).oldest().end();
                            if (targets.starts().isEmpty()) {
                                OptionalLong named = named(i);
                                named.ifPresent(offset -> chains.get(i).checkOffset(PARTITION, offset, end));
                                // A consumer whose offset has expired would jump to the end by default.
                                return named.isEmpty()
                                        ? named
                                        : OptionalLong.of(Math.max(named.getAsLong(), found.getOrDefault(i, 0L)));
                            }
                            if (start(i).hasTimestampMillis() && !targets.byTimestamp()) {
                                return OptionalLong.of(arrived.get(i).offset());
                            }
                            // This end was measured before the search, so no record that the search would have found is
                            // skipped.
                            long offset = found.getOrDefault(i, NO_OFFSET);
                            return OptionalLong.of(offset == NO_OFFSET ? end : offset);
                        }));
    }

    /** Searches the partitions that need their first offset or that of a timestamp. The results are by index. */
    private CompletableFuture<Map<Integer, Long>> search() {
        Map<GroupId, Map<Integer, PartitionOffsetQuery>> byGroup = new TreeMap<>();
        for (int i = 0; i < chains.size(); i++) {
            ShardChain chain = chains.get(i);
            boolean earliest = targets.starts().isEmpty() || start(i).hasTrimHorizon();
            if (!chain.links().isEmpty() && (earliest || (targets.byTimestamp() && start(i).hasTimestampMillis()))) {
                ShardInfo shard =
                        chain.stream().shard(chain.links().get(0).shard()).orElseThrow();
                byGroup.computeIfAbsent(shard.group(), id -> new TreeMap<>())
                        .put(
                                i,
                                PartitionOffsetQuery.newBuilder()
                                        .setStreamName(chain.stream().name())
                                        .setPartition(chain.number())
                                        .setTimestampMillis(
                                                earliest
                                                        ? GrpcOffsetSearch.EARLIEST
                                                        : Math.max(0, start(i).getTimestampMillis()))
                                        .build());
            }
        }
        Map<Integer, Long> found = new ConcurrentHashMap<>();
        List<CompletableFuture<Void>> calls = new ArrayList<>();
        byGroup.forEach((id, queries) ->
                calls.add(search.find(id, List.copyOf(queries.values())).thenAccept(offsets -> {
                    Iterator<Long> next = offsets.iterator();
                    queries.keySet().forEach(i -> found.put(i, next.next()));
                })));
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> found);
    }

    private ResetGroupOffsetsResponse.Builder plan(
            List<Before> before, List<OptionalLong> offsets, List<ShardChain.Mark> after) {
        ResetGroupOffsetsResponse.Builder plan = ResetGroupOffsetsResponse.newBuilder();
        Set<String> expired = new TreeSet<>();
        int replaced = 0;
        for (int i = 0; i < chains.size(); i++) {
            ShardChain chain = chains.get(i);
            OffsetChange.Builder change = chain.change(before.get(i).passed(), after.get(i));
            before.get(i).committed().ifPresent(change::setOldOffset);
            offsets.get(i).ifPresent(change::setNewOffset);
            KafkaOffsetState old =
                    group.offsets().get(new StreamPartition(chain.stream().uid(), chain.number()));
            plan.addChanges(change.setOldMetadata(old == null ? "" : old.getMetadata()));
            replaced += old == null ? 0 : 1;
            if (targets.starts().isEmpty() && !named(i).equals(offsets.get(i))) {
                expired.add(ResetTargets.expired(chain.stream().name()));
            }
        }
        return plan.setForgottenLeaseCount(replaced).addAllWarnings(expired);
    }

    /** A failure between the two commands leaves offsets that should be gone, and repeating the reset removes them. */
    private CompletableFuture<Void> store(List<OffsetChange> changes, String creator) {
        KafkaOffsetCommit.Builder commit = KafkaOffsetCommit.newBuilder()
                .setGeneration(-1)
                .setShare(group.isShare())
                .setReset(!group.isShare() && image.cluster().allows(FeatureLevels.FENCED_RESETS));
        KafkaOffsetDeletion.Builder deletion = KafkaOffsetDeletion.newBuilder();
        for (int i = 0; i < chains.size(); i++) {
            OffsetChange change = changes.get(i);
            KafkaOffsetState.Builder offset = KafkaOffsetState.newBuilder()
                    .setStreamUid(chains.get(i).stream().uid())
                    .setPartition(change.getNumber());
            if (change.hasNewOffset() || group.isShare()) {
                commit.addOffsets(offset.setOffset(change.hasNewOffset() ? change.getNewOffset() : NO_OFFSET)
                        .setMetadata(targets.metadata(change.getStreamName(), change.getNumber()))
                        .setLeaderEpoch(-1));
            } else if (change.hasOldOffset()) {
                deletion.addOffsets(offset);
            }
        }
        return write(KafkaGroupCommand.newBuilder().setCreator(creator).setCommit(commit))
                .thenCompose(done -> deletion.getOffsetsCount() == 0
                        ? CompletableFuture.completedFuture(done)
                        : write(KafkaGroupCommand.newBuilder().setDeleteOffsets(deletion)));
    }

    private CompletableFuture<Void> write(KafkaGroupCommand.Builder command) {
        return backend.askKafka(
                        kafka -> kafka.write(command.setGroup(group.name()).build()))
                .thenAccept(results -> {
                    for (GroupError result : results) {
                        if (result != GroupError.NONE) {
                            throw result.because("Some offsets of the group '" + group.name() + "' were not stored: "
                                    + result + ".");
                        }
                    }
                });
    }

    private GroupStreamStart start(int index) {
        return Objects.requireNonNull(
                targets.starts().get(chains.get(index).stream().name()));
    }

    private OptionalLong named(int index) {
        ShardChain chain = chains.get(index);
        return Objects.requireNonNull(targets.offsets().get(chain.stream().name()))
                .getOrDefault(chain.number(), OptionalLong.empty());
    }

    private <T> List<T> each(IntFunction<T> ofIndex) {
        return IntStream.range(0, chains.size()).mapToObj(ofIndex).toList();
    }
}
