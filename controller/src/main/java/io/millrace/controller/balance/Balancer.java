package io.millrace.controller.balance;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.balance.command.BalanceCommands;
import io.millrace.controller.liveness.HeardUsage;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.placement.MoveObstacles;
import io.millrace.controller.placement.MoveSpace;
import io.millrace.controller.placement.PlacementSettings;
import io.millrace.controller.placement.Usage;
import io.millrace.proto.internal.v1.MoveStepRequest;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.PartitionMove;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Begins and runs the moves of partitions, and deletes emptied groups. The serial executor calls it while this controller leads. */
public final class Balancer {
    private static final Logger LOG = LoggerFactory.getLogger(Balancer.class);
    private static final Duration DELETION_INTERVAL = Duration.ofSeconds(5);

    /** A copy pauses this far below the fill at which writers are throttled. */
    private static final double COPY_MARGIN = 0.02;

    private final MovePorts ports;
    private final Supplier<Liveness> liveness;
    private final BalanceRounds rounds;
    private final MoveRunner runner;

    /** Why the groups that the metadata no longer needs are not deleted yet. */
    private final Map<GroupId, String> undeleted = new ConcurrentSkipListMap<>();

    private CompletableFuture<?> proposal = CompletableFuture.completedFuture(null);
    private CompletableFuture<?> deletions = CompletableFuture.completedFuture(null);
    private long deletedNanos;

    public Balancer(MovePorts ports, Supplier<Liveness> liveness, PlacementSettings settings) {
        this.ports = ports;
        this.liveness = liveness;
        deletedNanos = ports.env().time().monotonicNanos();
        rounds = new BalanceRounds(
                settings, () -> measure(ports.image().get().groups().keySet()), deletedNanos);
        runner = new MoveRunner(ports);
    }

    /** Does what is due. */
    public void tick() {
        runner.tick();
        MetadataImage image = ports.image().get();
        TimeSource time = ports.env().time();
        if (proposal.isDone()) {
            rounds.next(image, liveness.get(), time.monotonicNanos(), time.wallMillis())
                    .ifPresent(this::propose);
        }
        if (deletions.isDone() && time.monotonicNanos() - deletedNanos >= DELETION_INTERVAL.toNanos()) {
            deletedNanos = time.monotonicNanos();
            List<GroupId> unused = image.groups().keySet().stream()
                    .filter(group -> image.balance().isRetiring(group)
                            && !image.balance().state().getPaused()
                            && MoveObstacles.isUnused(image, group))
                    .toList();
            undeleted.keySet().retainAll(unused);
            deletions =
                    CompletableFuture.allOf(unused.stream().map(this::delete).toArray(CompletableFuture<?>[]::new));
        }
    }

    /** Returns a report of the current state. Thread-safe. */
    public BalanceReport report() {
        return new BalanceReport(
                ports.image().get(), liveness.get(), ports.env().time(), rounds, runner, undeleted);
    }

    /** Fails if a move that an operator asks for would stall. The command finds any other fault. Thread-safe. */
    public CompletableFuture<Void> checkSpace(PartitionMove wanted) {
        MetadataImage image = ports.image().get();
        StreamInfo stream = image.stream(wanted.getStreamUid()).orElse(null);
        PartitionInfo partition = stream == null
                ? null
                : Partitions.get(stream, wanted.getPartition()).orElse(null);
        GroupInfo target = wanted.getToGroup() > 0 ? image.groups().get(new GroupId(wanted.getToGroup())) : null;
        if (stream == null
                || partition == null
                || target == null
                || partition.group().equals(target.id())
                || image.balance().moveOf(stream.uid(), partition.number()).isPresent()) {
            return CompletableFuture.completedFuture(null);
        }
        Set<GroupId> sources = new HashSet<>(Set.of(partition.group()));
        image.balance().moves().values().forEach(move -> sources.add(new GroupId(move.getFromGroup())));
        return measure(sources).thenAccept(sizes -> {
            Usage usage =
                    HeardUsage.of(image, liveness.get(), ports.env().time().monotonicNanos());
            MoveSpace space = new MoveSpace(image, usage, sizes);
            double maxFill = usage.slowAt() - COPY_MARGIN;
            long bytes = space.bytes(stream, partition);
            double fill = space.fill(target, bytes);
            if (bytes > 0 && fill > maxFill) {
                throw new MillraceException(
                        ErrorCode.INVALID_ARGUMENT,
                        String.format(
                                Locale.ROOT,
                                "Partition %d of stream %s takes about %d MB. With it and the copies in progress, a disk of group %d would be"
                                        + " %.0f%% full, but a move must stay below %.0f%%. Choose another group, or enlarge the disk.",
                                partition.number(),
                                stream.name(),
                                bytes / 1_000_000,
                                wanted.getToGroup(),
                                100 * fill,
                                100 * maxFill));
            }
        });
    }

    /** Asks the groups' leaders. The shards of a group that does not respond stay unknown. Thread-safe. */
    public CompletableFuture<MoveSpace.Sizes> measure(Set<GroupId> groups) {
        Map<GroupId, Map<Long, Long>> sizes = new ConcurrentHashMap<>();
        return CompletableFuture.allOf(groups.stream()
                        .map(group -> ports.groups()
                                .apply(MoveStepRequest.newBuilder()
                                        .setGroup(group.value())
                                        .setCheckEmpty(true)
                                        .setMeasure(true)
                                        .build())
                                .thenAccept(response -> sizes.put(group, response.getStoredBytesMap())))
                        .toArray(CompletableFuture<?>[]::new))
                .handle((done, failure) -> (group, shardUid) -> {
                    Long bytes = sizes.getOrDefault(group, Map.of()).get(shardUid);
                    return bytes == null ? OptionalLong.empty() : OptionalLong.of(bytes);
                });
    }

    private void propose(MetadataEntry command) {
        if (command.getBalance().hasRetire()) {
            LOG.info(
                    "The groups to empty and delete are now {}",
                    command.getBalance().getRetire().getGroupsList());
        }
        proposal = ports.metadata().apply(command).whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.info("The balancer will plan again: {}", failure.toString());
            }
        });
    }

    private CompletableFuture<?> delete(GroupId group) {
        return ports.groups()
                .apply(MoveStepRequest.newBuilder()
                        .setGroup(group.value())
                        .setCheckEmpty(true)
                        .build())
                .thenComposeAsync(
                        response -> {
                            if (!response.getProblem().isEmpty()) {
                                throw new MillraceException(ErrorCode.RESOURCE_IN_USE, response.getProblem());
                            }
                            return ports.metadata()
                                    .apply(BalanceCommands.deleteGroup(group))
                                    .thenRun(() -> LOG.info("{} was empty, and is deleted", group));
                        },
                        ports.serial())
                .exceptionally(failure -> {
                    String reason = String.valueOf(GrpcErrors.unwrap(failure).getMessage());
                    if (undeleted.put(group, reason) == null) {
                        LOG.info("{} is not deleted yet: {}", group, reason);
                    }
                    return null;
                });
    }
}
