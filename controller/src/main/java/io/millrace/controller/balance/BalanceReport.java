package io.millrace.controller.balance;

import io.millrace.common.env.TimeSource;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.liveness.HeardUsage;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.placement.MoveObstacles;
import io.millrace.controller.placement.ShardBalancer;
import io.millrace.controller.placement.Usage;
import io.millrace.proto.api.v1.DescribeBalanceResponse;
import io.millrace.proto.storage.v1.MovedPartition;
import io.millrace.proto.storage.v1.PartitionMove;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Describes the moves of partitions for operators. An instance serves one call. */
public final class BalanceReport {
    private static final int MAX_OF_A_KIND = 3;
    private static final Duration RECENT = Duration.ofHours(1);

    private final MetadataImage image;
    private final Liveness heard;
    private final TimeSource time;
    private final BalanceRounds rounds;
    private final MoveRunner runner;
    private final Map<GroupId, String> undeleted;

    BalanceReport(
            MetadataImage image,
            Liveness heard,
            TimeSource time,
            BalanceRounds rounds,
            MoveRunner runner,
            Map<GroupId, String> undeleted) {
        this.image = image;
        this.heard = heard;
        this.time = time;
        this.rounds = rounds;
        this.runner = runner;
        this.undeleted = undeleted;
    }

    /** Returns a sentence for each move whose steps keep failing. */
    public List<String> stalls() {
        return image.balance().moves().values().stream()
                .filter(move -> runner.progress(move.getId()).stalled())
                .map(move -> MoveRunner.name(image, move) + " is stalled: "
                        + runner.progress(move.getId()).problem())
                .toList();
    }

    /** Returns the sentences for the cluster's status. */
    public List<String> imbalances() {
        List<String> lines = new ArrayList<>();
        stalls().stream().limit(MAX_OF_A_KIND).forEach(lines::add);
        if (image.balance().state().getPaused() && !rounds.plan().moves().isEmpty()) {
            lines.add(
                    "Partitions should move to other groups, but the balancer is paused. Run 'millrace cluster balance --resume'.");
        }
        keptGroups().limit(MAX_OF_A_KIND).forEach(lines::add);
        return lines;
    }

    /** Returns all of it. */
    public DescribeBalanceResponse describe() {
        Usage usage = HeardUsage.of(image, heard, time.monotonicNanos());
        DescribeBalanceResponse.Builder response = DescribeBalanceResponse.newBuilder()
                .setPaused(image.balance().state().getPaused());
        for (GroupInfo group : image.groups().values()) {
            response.addGroupsBuilder()
                    .setGroup(group.id().value())
                    .setLeader(heard.leader(group.id())
                            .map(claim -> claim.node().value())
                            .orElse(""))
                    .setShards(group.shardCount())
                    .setBytesPerSecond(usage.writeRates().getOrDefault(group.id(), 0.0))
                    .setStoredBytes(usage.storedBytes().getOrDefault(group.id(), 0L))
                    .setRetiring(image.balance().isRetiring(group.id()));
        }
        for (PartitionMove move : image.balance().moves().values()) {
            MoveRunner.Progress progress = runner.progress(move.getId());
            response.addMoves(shown(move, move.getPhase().name())
                    .setRemainingOffsets(progress.remainingOffsets())
                    .setProblem(progress.problem()));
        }
        ShardBalancer.Plan plan = rounds.plan();
        plan.moves().stream()
                .filter(move -> image.stream(move.getStreamUid()).isPresent())
                .forEach(move -> response.addMoves(shown(move, "PLANNED")));
        return response.addAllObstacles(plan.obstacles())
                .addAllObstacles(keptGroups().toList())
                .addAllObstacles(cancellations())
                .build();
    }

    private DescribeBalanceResponse.Move.Builder shown(PartitionMove move, String phase) {
        return DescribeBalanceResponse.Move.newBuilder()
                .setStreamName(image.stream(move.getStreamUid()).orElseThrow().name())
                .setPartition(move.getPartition())
                .setFromGroup(move.getFromGroup())
                .setToGroup(move.getToGroup())
                .setPhase(phase);
    }

    private Stream<String> keptGroups() {
        int surplus = rounds.surplus(image, heard, time.monotonicNanos()).orElse(0);
        Map<GroupId, String> queues = surplus == 0 ? Map.of() : MoveObstacles.queues(image);
        return Stream.concat(
                queues.entrySet().stream()
                        .filter(any -> surplus > image.groups().size() - queues.size())
                        .map(queue -> "The cluster has more groups than it needs, but group "
                                + queue.getKey().value() + " holds queue " + queue.getValue()
                                + ", and queues do not move."),
                undeleted.entrySet().stream()
                        .filter(group -> image.balance().isRetiring(group.getKey()))
                        .map(group -> "Group " + group.getKey().value() + " is not deleted yet: " + group.getValue()));
    }

    private List<String> cancellations() {
        return image.balance().moved().values().stream()
                .flatMap(partitions -> partitions.values().stream())
                .filter(it -> !it.getCancellation().isEmpty()
                        && time.wallMillis() - it.getAttemptMillis() < RECENT.toMillis())
                .sorted(Comparator.comparingLong(MovedPartition::getAttemptMillis)
                        .reversed())
                .limit(MAX_OF_A_KIND)
                .map(it -> "The last move of partition " + it.getPartition() + " of stream "
                        + image.streamNames().get(it.getStreamUid()) + " was canceled. " + it.getCancellation())
                .toList();
    }
}
