package io.millrace.node.job.hold;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.common.id.GroupId;
import io.millrace.common.job.JobFailures;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.job.JobKind;
import io.millrace.node.job.JobRunner;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ReplicaHolds;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.throttle.DiskWatermarks;
import io.millrace.proto.storage.v1.BackupHold;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Gauge;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lifts the holds of backups from the groups that this node leads (ADR 0114). A hold lives as long as the backup's announcement in the
 * metadata. It is broken earlier if it keeps records on a disk so full that writers are slowed down; the backup then fails.
 * One thread at a time; blocks on a controller and on the logs.
 */
public final class HoldExpiry {

    private static final Logger LOG = LoggerFactory.getLogger(HoldExpiry.class);

    /** A compacted shard that has got no record for this long does not fill a disk. */
    private static final Duration IDLE_AFTER = Duration.ofMinutes(1);

    private final ClusterView view;
    private final MetadataFreshness freshness;
    private final TimeSource time;
    private final Supplier<DiskWatermarks> watermarks;
    private final JobFailures<GroupId> failures;
    private final Gauge held;

    public HoldExpiry(
            ClusterView view,
            MetadataFreshness freshness,
            TimeSource time,
            Supplier<DiskWatermarks> watermarks,
            JobRunner jobs,
            CollectorRegistry registry) {
        this.view = view;
        this.freshness = freshness;
        this.time = time;
        this.watermarks = watermarks;
        failures = jobs.failures(JobKind.HOLDS);
        held = Gauge.build(
                        "millrace_backup_held_groups",
                        "Replica groups that this node leads and in which removals wait for a backup.")
                .register(registry);
    }

    public void run() {
        List<GroupReplica> replicas = view.image().groups().keySet().stream()
                .flatMap(group -> view.replica(group).stream())
                .filter(replica -> !replica.holds().backups().isEmpty()
                        && replica.log().leadership().ready())
                .toList();
        held.set(replicas.size());
        failures.retain(replicas.stream().map(GroupReplica::group).toList());
        for (GroupReplica replica : replicas) {
            failures.attempt(
                    replica.group(),
                    () -> "The expiry of a backup's hold on group "
                            + replica.group().value(),
                    () -> visit(replica));
        }
    }

    private void visit(GroupReplica replica) {
        for (long backup : replica.holds().backups()) {
            if (view.diskFill(replica.group()) >= watermarks.get().slowAt()
                    && replica.shards().stream().anyMatch(this::couldFreeSpace)) {
                lift(replica, backup, "a disk is too full to keep deleted records; the backup will fail");
            } else if (!isRunning(backup)) {
                // The hold may have come here before the announcement that preceded it.
                if (!freshness.confirm().join()) {
                    throw new MillraceException(
                            ErrorCode.UNAVAILABLE, "No controller has confirmed that the backup has ended.");
                }
                if (!isRunning(backup)) {
                    lift(replica, backup, "the backup is no longer running");
                }
            }
        }
    }

    private boolean couldFreeSpace(ShardView shard) {
        boolean grows = time.clusterTime().millis() - shard.lastArrivalMillis() < IDLE_AFTER.toMillis();
        return shard.deferredTrim() > 0
                || shard.move().isLeaving()
                || view.image().stream(shard.streamUid())
                        .filter(stream -> grows && stream.topic().isCleaned())
                        .isPresent();
    }

    private boolean isRunning(long backup) {
        return view.image()
                .cluster()
                .backups()
                .runningAt(time.clusterTime().expiryMillis())
                .contains(backup);
    }

    private static void lift(GroupReplica replica, long backup, String reason) {
        var unused = ShardRewriter.commit(replica, ReplicaHolds.command(backup, BackupHold.Step.LIFT, 0));
        LOG.warn("{}: the hold of a backup was lifted, because {}", replica.group(), SafeText.of(reason));
    }
}
