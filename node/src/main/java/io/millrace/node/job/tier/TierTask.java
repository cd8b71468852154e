package io.millrace.node.job.tier;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TierPolicy;
import io.millrace.common.removal.Removal;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.job.JobPool;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.MoveState;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.throttle.DiskWatermarks;
import io.millrace.node.tier.Bucket;
import io.millrace.node.tier.CorruptObjects;
import io.millrace.node.tier.TierSettings;
import io.millrace.proto.storage.v1.EvictShards;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.PartitionMove;
import io.millrace.proto.storage.v1.RetireObjects;
import io.millrace.proto.storage.v1.TierCommand;
import io.millrace.proto.storage.v1.TieredShardRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks at the groups that this node leads, proposes evictions and retirements, and lists the jobs that need the store.
 * It never waits for the store or the log, and keeps nothing that a new leader would miss. One thread at a time.
 */
final class TierTask {
    private static final Logger LOG = LoggerFactory.getLogger(TierTask.class);
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(30);
    /** The upload rate that was not used in this time can be used later. */
    private static final Duration BURST = Duration.ofSeconds(10);

    private final ClusterView view;
    private final TimeSource time;
    private final Supplier<TierSettings> settings;
    private final Supplier<DiskWatermarks> watermarks;
    private final Parts parts;
    private final RangeSizes backlogs = new RangeSizes();
    /** The monotonic time at which the upload rate has paid for the uploads so far. */
    private final AtomicLong paidNanos;

    private volatile long probeNanos;
    private volatile Summary summary = new Summary(Map.of(), 0, 0, 0);

    record Parts(
            Bucket bucket,
            CorruptObjects corrupt,
            TierLog log,
            Uploader uploader,
            Evictions evictions,
            Deletions deletions,
            ObjectPatrol patrol,
            StreamLabels labels,
            CatalogJobs catalog,
            JobPool jobs) {}

    /**
     * What the last run has found.
     *
     * @param storedBytes the size of the stored objects, by the name of the stream
     * @param delayMillis the longest delay of an upload
     * @param unreachableShards the number of shards with objects, if this server has no place
     */
    record Summary(Map<String, Long> storedBytes, long retiredBytes, long delayMillis, int unreachableShards) {}

    /** The stable blocks of a shard that are in no object. */
    private record Backlog(long bytes, long ageMillis) {}

    TierTask(
            ClusterView view,
            TimeSource time,
            Supplier<TierSettings> settings,
            Supplier<DiskWatermarks> watermarks,
            Parts parts) {
        this.view = view;
        this.time = time;
        this.settings = settings;
        this.watermarks = watermarks;
        this.parts = parts;
        probeNanos = time.monotonicNanos();
        paidNanos = new AtomicLong(time.monotonicNanos());
    }

    Summary summary() {
        return summary;
    }

    void run() {
        MetadataImage image = view.image();
        // A restored cluster has yet to choose the ID under which it writes.
        if (!image.cluster().isLoaded()
                || image.cluster().restore().isPending()
                || !time.clusterTime().isKnown()) {
            return;
        }
        Run run = new Run(image);
        for (GroupInfo group : image.groups().values()) {
            try {
                view.replica(group.id()).filter(TierTask::leads).ifPresent(run::visit);
            } catch (MillraceException e) {
                LOG.info("{}: tiered storage is postponed: {}", group.id(), e.getMessage());
            }
        }
        run.finish();
    }

    private static boolean leads(GroupReplica replica) {
        return replica.log().leadership().ready();
    }

    private TierRules rules(MetadataImage image, GroupId group, StreamInfo stream) {
        return new TierRules(
                TierPolicy.of(image, stream),
                TierRules.pressure(view.diskFill(group), watermarks.get()),
                settings.get().objectBytes());
    }

    private Optional<Backlog> backlog(GroupReplica replica, ShardView shard, long tieredBelow) {
        long from = Math.max(tieredBelow, shard.offsets().local());
        return backlogs.of(replica, shard, new OffsetRange(from, shard.offsets().stable()))
                .map(size -> new Backlog(
                        size.bytes(),
                        time.clusterTime().millis()
                                - replica.records().arrivedBy(shard.uid(), from, size.stampedMillis())));
    }

    /** Returns whether another full object is waiting. Smaller ones wait for the next run. */
    private boolean upload(GroupReplica replica, long shardUid, TierRules rules) {
        Optional<ShardView> shard = replica.shard(shardUid);
        if (shard.isEmpty() || !leads(replica) || paidNanos.get() - time.monotonicNanos() > 0) {
            return false;
        }
        view.image().stream(shard.get().streamUid())
                .ifPresent(stream -> parts.labels().write(view.image().cluster(), stream));
        Optional<ObjectRow> object = parts.uploader().uploadNext(replica, shard.get(), rules.objectBytes());
        if (object.isEmpty()) {
            return false;
        }
        parts.evictions().seen(object.get());
        long rate = settings.get().uploadBytesPerSecond();
        if (rate > 0) {
            long earliest = time.monotonicNanos() - BURST.toNanos();
            long cost = (long) (1e9 * (double) object.get().getBytes() / (double) rate);
            paidNanos.updateAndGet(paid -> (paid - earliest > 0 ? paid : earliest) + cost);
        }
        return replica.shard(shardUid)
                .flatMap(now -> backlog(replica, now, object.get().getToOffset()))
                .filter(backlog -> backlog.bytes() >= rules.objectBytes())
                .isPresent();
    }

    private List<ObjectRow> deletable(GroupReplica replica) {
        long now = time.clusterTime().expiryMillis();
        return now == 0
                ? List.of()
                : parts.deletions()
                        .due(
                                replica,
                                now
                                        - view.image()
                                                .cluster()
                                                .tier()
                                                .deleteAfter()
                                                .toMillis());
    }

    private boolean delete(GroupReplica replica) {
        List<ObjectRow> due = deletable(replica);
        parts.deletions().deleteAndForget(replica, due);
        return due.size() == Deletions.MAX_OBJECTS;
    }

    private record DueUpload(long ageMillis, JobPool.Work job) {}

    /** One look at all groups. */
    private final class Run {
        private final MetadataImage image;
        private final List<JobPool.Work> jobs = new ArrayList<>();
        private final List<DueUpload> uploads = new ArrayList<>();
        private final Set<Long> visited = new HashSet<>();
        private final Set<Long> uploading = new HashSet<>();
        private final Map<String, Long> storedBytes = new HashMap<>();
        private final List<GroupReplica> led = new ArrayList<>();
        private long retiredBytes;
        private long delayMillis;
        private int unreachableShards;

        Run(MetadataImage image) {
            this.image = image;
        }

        void visit(GroupReplica replica) {
            led.add(replica);
            Map<Long, TieredShardRow> rows = new HashMap<>();
            RetireObjects.Builder retirements = RetireObjects.newBuilder();
            Set<Long> discarding = new HashSet<>();
            for (TieredShardRow row : replica.tier().shards()) {
                if (replica.shard(row.getShardUid())
                        .filter(shard -> shard.move().isLeaving())
                        .isPresent()) {
                    continue;
                }
                rows.put(row.getShardUid(), row);
                image.stream(row.getStreamUid()).ifPresent(stream -> count(stream, row));
                unreachableShards += !parts.bucket().isConfigured() && row.getObjects() > 0 ? 1 : 0;
                if (hasUnwantedCopy(replica, row)) {
                    discarding.add(row.getShardUid());
                    retirements
                            .addShardsBuilder()
                            .setShardUid(row.getShardUid())
                            .setCopiesFrom(0);
                } else if (Deletions.hasExpired(replica, row)) {
                    retirements.addShardsBuilder().setShardUid(row.getShardUid());
                }
            }
            if (retirements.getShardsCount() > 0
                    && replica.holds()
                            .obstacle(Removal.DELETE_OBJECT, MoveState.NONE)
                            .isEmpty()) {
                parts.log().send(replica, TierCommand.newBuilder().setRetire(retirements));
            }
            retiredBytes += replica.tier().totals().getRetiredBytes();
            EvictShards.Builder evictions = EvictShards.newBuilder();
            Map<Long, Optional<TierRules>> byStream = new HashMap<>();
            for (ShardView shard : replica.shards()) {
                if (shard.move().role() == MoveState.Role.TIERING) {
                    visitLeaving(replica, shard, evictions);
                }
                byStream.computeIfAbsent(
                                shard.streamUid(),
                                uid -> image.stream(uid).map(stream -> rules(image, replica.group(), stream)))
                        .filter(rules -> rules.policy().uploads()
                                && !discarding.contains(shard.uid())
                                && !shard.move().isMoving())
                        .ifPresent(rules -> visit(
                                replica,
                                shard,
                                rules,
                                rows.getOrDefault(shard.uid(), TieredShardRow.getDefaultInstance()),
                                evictions));
            }
            if (evictions.getEvictionsCount() > 0) {
                parts.log().send(replica, GroupCommand.newBuilder().setEvictShards(evictions));
            }
            if (!rows.isEmpty() && parts.patrol().isDue(replica.group())) {
                jobs.add(once(
                        "The check of the objects of " + replica.group(),
                        () -> parts.patrol().step(replica)));
            }
            if (!deletable(replica).isEmpty()) {
                jobs.add(new JobPool.Work(
                        "The deletion of expired objects of " + replica.group(), () -> delete(replica)));
            }
        }

        private void count(StreamInfo stream, TieredShardRow row) {
            storedBytes.merge(stream.name(), row.getBytes(), Long::sum);
            if (parts.labels().isDue(stream) && parts.bucket().standing().mayEvict()) {
                jobs.add(once(
                        "Writing the name of stream " + stream.name(),
                        () -> parts.labels().write(image.cluster(), stream)));
            }
        }

        /** When the disks of either group fill up, the old records of a moving shard go to the tier instead of to the new group. */
        private void visitLeaving(GroupReplica replica, ShardView shard, EvictShards.Builder evictions) {
            PartitionMove move = image.balance().moves().get(shard.move().id());
            TieredShardRow row = replica.tier().shard(shard.uid());
            if (move == null || move.getPhase() != PartitionMove.Phase.COPYING || hasUnwantedCopy(replica, row)) {
                return;
            }
            GroupId target = new GroupId(move.getToGroup());
            GroupId fuller = view.diskFill(target) > view.diskFill(replica.group()) ? target : replica.group();
            image.stream(shard.streamUid())
                    .map(stream -> rules(image, fuller, stream))
                    .filter(rules -> rules.policy().uploads() && rules.pressure() > 0)
                    .ifPresent(rules -> visit(replica, shard, rules, row, evictions));
        }

        /**
         * The cluster that wrote an object may have deleted it, so a restored one uploads again what it still has on disk. The
         * cleaner cannot replace blocks that are in an object.
         */
        private boolean hasUnwantedCopy(GroupReplica replica, TieredShardRow row) {
            boolean compacted = image.stream(row.getStreamUid())
                    .filter(stream -> stream.topic().isCompacted())
                    .isPresent();
            return replica.shard(row.getShardUid())
                    .map(ShardView::offsets)
                    .filter(offsets -> row.getTieredBelow() > offsets.local())
                    .flatMap(offsets -> replica.tier()
                            .objectAt(row.getShardUid(), row.getTieredBelow() - 1)
                            .filter(last -> offsets.startOfRead(last.getFromOffset()) >= offsets.local()))
                    .filter(last -> compacted
                            || !last.getClusterId().equals(image.cluster().clusterId()))
                    .isPresent();
        }

        private void visit(
                GroupReplica replica,
                ShardView shard,
                TierRules rules,
                TieredShardRow row,
                EvictShards.Builder evictions) {
            if (!parts.bucket().standing().mayEvict()) {
                return;
            }
            visited.add(shard.uid());
            try {
                if (row.getTieredBelow() > shard.offsets().local()
                        && parts.bucket().isConfigured()
                        && !parts.bucket().isFailing(Bucket.Operation.READ)) {
                    Evictions.Next next = parts.evictions().next(replica, shard, rules);
                    if (next.offset() > shard.offsets().local()) {
                        evictions
                                .addEvictionsBuilder()
                                .setShardUid(shard.uid())
                                .setLocalOffset(next.offset())
                                .setSettledBelow(parts.evictions().settledBelow(replica, shard))
                                .setTiered(true);
                    }
                    if (!next.unseen().isEmpty()) {
                        jobs.add(once(
                                "The eviction of " + name(shard),
                                () -> parts.evictions().see(replica, next.unseen())));
                    }
                }
                Optional<Backlog> backlog = backlog(replica, shard, row.getTieredBelow());
                if (backlog.isPresent()
                        && rules.isDue(backlog.get().bytes(), backlog.get().ageMillis())) {
                    delayMillis = Math.max(
                            delayMillis, rules.delayMillis(backlog.get().ageMillis()));
                    uploading.add(shard.uid());
                    uploads.add(new DueUpload(
                            backlog.get().ageMillis(),
                            new JobPool.Work(
                                    "The upload of " + name(shard), () -> upload(replica, shard.uid(), rules))));
                }
            } catch (MillraceException unreadable) {
                // As a job, the failure is reported if it lasts.
                jobs.add(once("Tiering " + name(shard), () -> {
                    throw unreadable;
                }));
            }
        }

        private String name(ShardView shard) {
            return new ShardId(shard.number()) + " of stream "
                    + image.stream(shard.streamUid()).orElseThrow().name();
        }

        void finish() {
            summary = new Summary(storedBytes, retiredBytes, delayMillis, unreachableShards);
            parts.uploader().retain(uploading);
            parts.evictions().expire(visited);
            backlogs.retain(visited);
            parts.labels().retain(image);
            parts.corrupt()
                    .prune(view)
                    .ifPresent(finding -> jobs.add(once(
                            "The check of corrupt objects",
                            () -> parts.corrupt().check(finding.group(), finding.object()))));
            if (time.monotonicNanos() - probeNanos >= 0 || parts.bucket().isFailing(Bucket.Operation.READ)) {
                jobs.add(0, once("The check of tier.place", this::probe));
            }
            uploads.sort(Comparator.comparingLong(DueUpload::ageMillis).reversed());
            uploads.forEach(upload -> jobs.add(upload.job()));
            if (parts.bucket().isConfigured()) {
                jobs.addAll(0, parts.catalog().due(image, led));
                parts.jobs().replace(jobs);
            }
        }

        /** The bucket reports a failure itself. */
        private void probe() {
            probeNanos = time.monotonicNanos() + PROBE_INTERVAL.toNanos();
            try {
                parts.bucket().probe(image.cluster().clusterId());
            } catch (MillraceException e) {
                LOG.debug("The probe of tier.place failed", e);
            }
        }
    }

    private static JobPool.Work once(String subject, Runnable work) {
        return new JobPool.Work(subject, () -> {
            work.run();
            return false;
        });
    }
}
