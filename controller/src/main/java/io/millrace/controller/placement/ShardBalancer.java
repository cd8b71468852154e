package io.millrace.controller.placement;

import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.proto.storage.v1.MovedPartition;
import io.millrace.proto.storage.v1.PartitionMove;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;

/**
 * Plans the moves of partitions that empty retiring groups, or else even out the writes of the groups (ADR 0102). Pure; an instance
 * makes one plan.
 */
public final class ShardBalancer {
    /** The most moves that a cluster has at a time. */
    public static final int MAX_MOVES = 1024;

    private static final int MAX_MOVES_PER_TARGET = 64;
    private static final int MAX_OBSTACLES = 10;

    /** A plan is complete when no group is this part above the mean, or twice as far below it. */
    private static final double TOLERANCE = 0.05;

    /** A partition that takes more than this part of the difference between two groups would merely exchange their roles. */
    private static final double MAX_PART_OF_GAP = 0.6;

    private static final double MIN_PART_OF_MEAN = 1e-4;

    /** How long a partition stays after a move, unless a group has less than half the mean, and after a canceled move. */
    private static final Duration REST = Duration.ofHours(1);

    private static final Duration REST_AFTER_CANCELLATION = Duration.ofMinutes(5);

    private final MetadataImage image;
    private final Usage usage;
    private final MoveSpace space;
    private final ToDoubleFunction<ShardInfo> shardRates;
    private final long nowMillis;
    private final Map<GroupId, Load> healthy = new TreeMap<>();
    private final List<PartitionMove> moves = new ArrayList<>();
    private final Set<String> obstacles = new LinkedHashSet<>();
    private final double mean;

    /** The moves to begin, and sentences about what should move but cannot. */
    public record Plan(List<PartitionMove> moves, List<String> obstacles) {
        public static final Plan NONE = new Plan(List.of(), List.of());
    }

    private record Candidate(long streamUid, int partition, double rate, long bytes, boolean rested) {}

    /** A group as it will be after the moves so far. */
    private static final class Load {
        private final GroupInfo group;
        private final List<Candidate> candidates = new ArrayList<>();
        private double rate;
        private int arriving;

        Load(GroupInfo group, double rate) {
            this.group = group;
            this.rate = rate;
        }
    }

    /** @param shardRates gives the bytes per second that a shard accepts */
    public ShardBalancer(
            MetadataImage image,
            ReplicaHealth health,
            Usage usage,
            MoveSpace.Sizes sizes,
            ToDoubleFunction<ShardInfo> shardRates,
            long nowMillis) {
        this.image = image;
        this.usage = usage;
        space = new MoveSpace(image, usage, sizes);
        this.shardRates = shardRates;
        this.nowMillis = nowMillis;
        mean = image.groups().keySet().stream()
                .filter(group -> !image.balance().isRetiring(group))
                .mapToDouble(group -> rate(usage, group))
                .average()
                .orElse(0);
        for (GroupInfo group : image.groups().values()) {
            if (group.replicas().stream().allMatch(node -> health.isWell(group.id(), node))) {
                healthy.put(group.id(), new Load(group, rate(usage, group.id())));
            } else {
                obstacles.add("No partition moves to or from group "
                        + group.id().value() + " until all its replicas are healthy.");
            }
        }
    }

    /** Empties retiring groups. If that needs no move now and {@code level} is set, evens out the writes. */
    public Plan plan(boolean level) {
        findCandidates();
        healthy.values().stream().filter(this::retires).forEach(this::empty);
        if (level && moves.isEmpty()) {
            level();
        }
        return new Plan(
                List.copyOf(moves), obstacles.stream().limit(MAX_OBSTACLES).toList());
    }

    private void findCandidates() {
        Set<Map.Entry<Long, Integer>> moving = new HashSet<>();
        for (PartitionMove move : image.balance().moves().values()) {
            moving.add(Map.entry(move.getStreamUid(), move.getPartition()));
            Load target = healthy.get(new GroupId(move.getToGroup()));
            if (target != null) {
                target.arriving++;
            }
        }
        for (StreamInfo stream : image.streams().values()) {
            Optional<String> ofStream = MoveObstacles.of(image, stream);
            for (PartitionInfo partition : Partitions.all(stream)) {
                Load source = healthy.get(partition.group());
                if (source != null
                        && (retires(source) || source.rate > mean)
                        && !moving.contains(Map.entry(stream.uid(), partition.number()))) {
                    consider(stream, partition, source, ofStream);
                }
            }
        }
        healthy.values()
                .forEach(load -> load.candidates.sort(
                        Comparator.comparingDouble(Candidate::rate).reversed()));
    }

    private void consider(StreamInfo stream, PartitionInfo partition, Load source, Optional<String> ofStream) {
        double rate = partition
                .openLink()
                .flatMap(link -> stream.shard(link.shard()))
                .map(shardRates::applyAsDouble)
                .orElse(0.0);
        MovedPartition history = image.balance().history(stream.uid(), partition.number());
        long rest = history.getAttemptMillis() == 0 ? Long.MAX_VALUE : Math.abs(nowMillis - history.getAttemptMillis());
        if ((!retires(source) && rate <= MIN_PART_OF_MEAN * mean)
                || (!history.getCancellation().isEmpty() && rest < REST_AFTER_CANCELLATION.toMillis())) {
            return;
        }
        long bytes = space.bytes(stream, partition);
        ofStream.or(() -> MoveObstacles.of(stream, partition))
                .ifPresentOrElse(
                        obstacles::add,
                        () -> source.candidates.add(
                                new Candidate(stream.uid(), partition.number(), rate, bytes, rest >= REST.toMillis())));
    }

    private void empty(Load source) {
        Comparator<Load> byShards = Comparator.comparingInt(load -> load.group.shardCount() + load.arriving);
        for (Candidate candidate : List.copyOf(source.candidates)) {
            healthy.values().stream()
                    .filter(target -> takesMore(target) && hasSpace(target, candidate))
                    .min(candidate.rate() > 0 ? Comparator.<Load>comparingDouble(load -> load.rate) : byShards)
                    .ifPresent(target -> move(candidate, source, target));
        }
    }

    private void level() {
        List<Load> targets = new ArrayList<>(healthy.values());
        while (!targets.isEmpty()) {
            Load target = Collections.min(targets, Comparator.comparingDouble(load -> load.rate));
            if (target.rate >= mean || !takesMore(target) || !fill(target)) {
                targets.remove(target);
            }
        }
    }

    /** Moves the busiest partition that fits from the busiest group that has one. Returns false if there is none. */
    private boolean fill(Load target) {
        double above = target.rate < (1 - 2 * TOLERANCE) * mean ? mean : (1 + TOLERANCE) * mean;
        List<Load> sources = healthy.values().stream()
                .filter(source -> source.rate > above)
                .sorted(Comparator.comparingDouble(source -> -source.rate))
                .toList();
        boolean urgent = rate(usage, target.group.id()) < mean / 2;
        for (Load source : sources) {
            for (Candidate candidate : source.candidates) {
                if (candidate.rate() <= MAX_PART_OF_GAP * (source.rate - target.rate)
                        && (candidate.rested() || urgent)
                        && hasSpace(target, candidate)) {
                    move(candidate, source, target);
                    return true;
                }
            }
        }
        return false;
    }

    private boolean takesMore(Load target) {
        return !retires(target)
                && target.arriving < MAX_MOVES_PER_TARGET
                && image.balance().moves().size() + moves.size() < MAX_MOVES;
    }

    private boolean hasSpace(Load target, Candidate candidate) {
        boolean fits = space.hasAmpleRoom(target.group, candidate.bytes());
        if (!fits) {
            obstacles.add(
                    "A disk of group " + target.group.id().value()
                            + " is too full for more partitions. Enlarge it, or give up old records by shortening the retention of streams.");
        }
        return fits;
    }

    private void move(Candidate candidate, Load source, Load target) {
        source.candidates.remove(candidate);
        source.rate -= candidate.rate();
        target.rate += candidate.rate();
        space.add(target.group, candidate.bytes());
        target.arriving++;
        moves.add(PartitionMove.newBuilder()
                .setStreamUid(candidate.streamUid())
                .setPartition(candidate.partition())
                .setFromGroup(source.group.id().value())
                .setToGroup(target.group.id().value())
                .build());
    }

    private boolean retires(Load load) {
        return image.balance().isRetiring(load.group.id());
    }

    private static double rate(Usage usage, GroupId group) {
        return usage.writeRates().getOrDefault(group, 0.0);
    }
}
