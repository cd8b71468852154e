package io.millrace.controller.undelete;

import io.millrace.controller.status.Finding.Kind;
import io.millrace.controller.status.Finding;
import io.millrace.common.env.TimeSource;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.command.UndeleteCommands;
import io.millrace.controller.liveness.Liveness;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Purges deleted streams as {@link PurgePolicy} says. Only the leading controller's serial executor calls {@link #tick}; the rest is thread-safe. */
public final class StreamPurger {
    private static final Logger LOG = LoggerFactory.getLogger(StreamPurger.class);

    /** About how long the nodes take to free the space of a stream. */
    private static final Duration SETTLING = Duration.ofMinutes(1);

    private static final Duration NOTE_LIFETIME = Duration.ofDays(1);

    private final PurgePolicy policy;
    private final Function<MetadataEntry, CompletableFuture<?>> log;
    private final TimeSource time;
    private final AtomicLong earlyPurges = new AtomicLong();
    private CompletableFuture<?> proposal = CompletableFuture.completedFuture(null);
    private volatile Optional<EarlyPurge> last = Optional.empty();

    private record EarlyPurge(String sentence, long nanos) {}

    public StreamPurger(PurgePolicy policy, Function<MetadataEntry, CompletableFuture<?>> log, TimeSource time) {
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
        Map<NodeId, Double> fills = new TreeMap<>();
        image.nodes().keySet().stream()
                .filter(node -> heard.isAlive(node, time.monotonicNanos()))
                .forEach(node -> heard.report(node).ifPresent(report -> fills.put(node, report.diskFill())));
        policy.next(
                        image,
                        time.clusterTime().expiryMillis(),
                        maxShards,
                        fills,
                        within(SETTLING).isEmpty())
                .ifPresent(this::propose);
    }

    private void propose(PurgePolicy.Purge purge) {
        String name = DeletedStreams.publicName(purge.stream());
        proposal = log.apply(UndeleteCommands.purge(name, purge.stream().uid())).whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.info("The deleted stream {} was not purged: {}", name, failure.toString());
            } else if (purge.shortage().isPresent()) {
                String sentence = "The deleted stream " + name + " was purged early, because "
                        + purge.shortage().get() + ".";
                LOG.warn("{}", sentence);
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
        if (policy.configured()
                .filter(period -> !period.equals(policy.period(image.cluster())))
                .isPresent()) {
            notes.add(
                    "Streams are deleted at once, because retention.deleted-streams takes effect only after `millrace cluster finalize-upgrade`.");
        }
        List<Finding> findings = new ArrayList<>(Kind.DELETED_STREAMS.ofAll(notes));
        within(NOTE_LIFETIME).ifPresent(purge -> findings.add(Kind.EARLY_PURGE.of(purge.sentence())));
        return findings;
    }
}
