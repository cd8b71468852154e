package io.millrace.controller.undelete;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.SafeText;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.placement.MoveSpace;
import io.millrace.controller.status.Finding;
import io.millrace.controller.status.Finding.Kind;
import io.millrace.controller.undelete.command.UndeleteCommands;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Purges deleted streams as {@link PurgePolicy} says. Only the leading controller's serial executor calls {@link #tick}; the rest is thread-safe. */
public final class StreamPurger {
    private static final Logger LOG = LoggerFactory.getLogger(StreamPurger.class);

    /** The pause between two measurements of deleted streams. */
    private static final Duration MEASURING_INTERVAL = Duration.ofSeconds(10);

    /** A search that finds nothing visits every deleted stream, so it pauses longer as they accumulate. */
    private static final int SEARCHED_PER_MILLI = 20;

    private static final Duration NOTE_LIFETIME = Duration.ofDays(1);

    private final PurgePolicy policy;
    private final Function<MetadataEntry, CompletableFuture<?>> log;
    private final Function<Set<GroupId>, CompletableFuture<MoveSpace.Sizes>> meter;
    private final DiskPressure pressure;
    private final TimeSource time;
    private final AtomicLong earlyPurges = new AtomicLong();
    private CompletableFuture<?> proposal = CompletableFuture.completedFuture(null);
    private @Nullable CompletableFuture<MoveSpace.Sizes> sizes;
    private long nextMeasuringNanos;
    private long nextSearchNanos;
    private volatile Optional<EarlyPurge> last = Optional.empty();

    private record EarlyPurge(String sentence, long nanos) {}

    /** @param meter measures the shards of replica groups; its futures do not fail */
    public StreamPurger(
            PurgePolicy policy,
            Collection<NodeId> controllers,
            Function<MetadataEntry, CompletableFuture<?>> log,
            Function<Set<GroupId>, CompletableFuture<MoveSpace.Sizes>> meter,
            TimeSource time) {
        this.meter = meter;
        pressure = new DiskPressure(controllers);
        nextMeasuringNanos = time.monotonicNanos();
        nextSearchNanos = nextMeasuringNanos;
        this.policy = policy;
        this.log = log;
        this.time = time;
    }

    /** Returns a user's command, changed so that a stream which it deletes is kept. */
    public MetadataEntry keeping(MetadataEntry command, MetadataImage image) {
        return command.hasDeleteStream() && !policy.period(image.cluster()).isZero()
                ? UndeleteCommands.keeping(command)
                : command;
    }

    /** Proposes the next purge, if one is due. */
    public void tick(MetadataImage image, Liveness heard, long maxShards) {
        if (!proposal.isDone() || image.cluster().restore().isPending()) {
            return;
        }
        List<DiskPressure.Shortage> shortages =
                pressure.observe(image, heard, policy.slowAt().getAsDouble(), time.monotonicNanos());
        List<PurgePolicy.Purge> purges =
                due(image, maxShards).map(List::of).orElseGet(() -> relieving(image, shortages));
        if (!purges.isEmpty()) {
            // The disks get time to show the effect before anything else is purged for them.
            if (!shortages.isEmpty()) {
                pressure.restart();
            }
            proposal =
                    CompletableFuture.allOf(purges.stream().map(this::propose).toArray(CompletableFuture<?>[]::new));
        }
    }

    private Optional<PurgePolicy.Purge> due(MetadataImage image, long maxShards) {
        long now = time.monotonicNanos();
        if (now - nextSearchNanos < 0) {
            return Optional.empty();
        }
        Optional<PurgePolicy.Purge> due = policy.next(image, time.clusterTime().expiryMillis(), maxShards);
        if (due.isEmpty()) {
            nextSearchNanos = now
                    + Duration.ofMillis(DeletedStreams.count(image) / SEARCHED_PER_MILLI)
                            .toNanos();
        }
        return due;
    }

    /** Measures the deleted streams on the disks that need room. A later call gets the result, and relieves one disk. */
    private List<PurgePolicy.Purge> relieving(MetadataImage image, List<DiskPressure.Shortage> shortages) {
        Set<GroupId> groups = shortages.stream()
                .flatMap(disk -> DeletedStreams.kept(image).stream()
                        .flatMap(stream -> PurgePolicy.shardsOn(image, stream, disk.node())))
                .map(ShardInfo::group)
                .collect(Collectors.toCollection(TreeSet::new));
        if (groups.isEmpty()) {
            sizes = null;
        } else if (sizes == null && time.monotonicNanos() - nextMeasuringNanos >= 0) {
            nextMeasuringNanos = time.monotonicNanos() + MEASURING_INTERVAL.toNanos();
            sizes = meter.apply(groups);
        } else if (sizes != null && sizes.isDone()) {
            MoveSpace.Sizes measured = sizes.join();
            sizes = null;
            return shortages.stream()
                    .map(disk -> PurgePolicy.relieving(image, disk, measured))
                    .filter(purges -> !purges.isEmpty())
                    .findFirst()
                    .orElse(List.of());
        }
        return List.of();
    }

    private CompletableFuture<?> propose(PurgePolicy.Purge purge) {
        String name = DeletedStreams.publicName(purge.stream());
        return log.apply(UndeleteCommands.purge(name, purge.stream().uid())).whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.info("The deleted stream {} was not purged: {}", name, failure.toString());
            } else if (purge.shortage().isPresent()) {
                String sentence = "The deleted stream " + name + " was purged early, because "
                        + purge.shortage().get() + ".";
                LOG.warn("{}", SafeText.of(sentence));
                earlyPurges.incrementAndGet();
                last = Optional.of(new EarlyPurge(sentence, time.monotonicNanos()));
            } else {
                LOG.info("The deleted stream {} is purged", name);
            }
        });
    }

    private Optional<EarlyPurge> within(Duration age) {
        return last.filter(purge -> time.monotonicNanos() - purge.nanos() < age.toNanos());
    }

    /** Returns how many streams this controller has purged before their time. */
    public long earlyPurges() {
        return earlyPurges.get();
    }

    /** Returns what the cluster's status says about deleted streams. */
    public List<Finding> findings(MetadataImage image) {
        List<String> notes = new ArrayList<>();
        int kept = DeletedStreams.kept(image).size();
        if (kept > 0) {
            notes.add((kept == 1 ? "1 deleted stream still takes" : kept + " deleted streams still take")
                    + " disk space; see `millrace stream list --deleted`.");
        }
        List<Finding> findings = new ArrayList<>(Kind.DELETED_STREAMS.ofAll(notes));
        within(NOTE_LIFETIME).ifPresent(purge -> findings.add(Kind.EARLY_PURGE.of(purge.sentence())));
        return findings;
    }
}
