package io.millrace.node.job.retention;

import io.millrace.common.clock.ClockRule;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import io.millrace.common.job.JobFailures;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.RetentionGrace;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.job.JobKind;
import io.millrace.node.job.JobRunner;
import io.millrace.node.reader.ShardPositions;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.serving.ServingContext;
import io.millrace.proto.storage.v1.CorrectTimes;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.TrimShards;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes records that exceed their stream's retention period or size limit. Each run writes one TrimShards entry for each
 * group that this node leads, so all replicas trim at the same log position. Only whole blocks are deleted. The task
 * also reports closed shards that are empty and were closed long enough ago, and shards that the metadata no longer
 * references. It runs on one thread at a time.
 *
 * <p>Records expire by the cluster time, and none expire while that time is unknown or in doubt. If the last records of
 * a shard have timestamps in the future, the task corrects them first; otherwise neither they nor later records would
 * ever expire.
 *
 * <p>The task trims only after the leading controller has confirmed that this node's metadata is current, because the
 * retention period may have been extended. Without a leading controller it trims nothing, and the watermarks protect
 * the disk. It never trims what a delivery or function has yet to read ({@link ReaderHolds}).
 */
public final class RetentionTask {

    private static final Logger LOG = LoggerFactory.getLogger(RetentionTask.class);

    private final ServingContext context;
    private final MetadataFreshness freshness;
    private final ShardReporter reporter;
    private final ReaderHolds holds;
    private final ShardPositions positions;
    private final Expiries expiries;
    private final SizeLimits sizes = new SizeLimits();
    private final JobFailures<Long> shardFailures;
    private final JobFailures<GroupId> groupFailures;

    public RetentionTask(
            ServingContext context,
            ShardPositions positions,
            MetadataFreshness freshness,
            ShardReporter reporter,
            ReaderHolds holds,
            JobRunner jobs) {
        shardFailures = jobs.failures(JobKind.RETENTION);
        groupFailures = jobs.failures(JobKind.RETENTION);
        this.positions = positions;
        expiries = new Expiries(positions);
        this.context = context;
        this.freshness = freshness;
        this.reporter = reporter;
        this.holds = holds;
    }

    /**
     * Processes all groups that this node leads and removes the metrics of deleted resources. Blocks on the disk and on
     * a controller, and throws UNAVAILABLE if none responds.
     */
    public void run() {
        ClusterTime now = time().clusterTime();
        if (now.expiryMillis() == 0) {
            return; // The controllers report the reason.
        }
        if (!freshness.confirm().join()) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE, "No controller has confirmed the retention of the streams.");
        }
        MetadataImage image = context.view().image();
        List<Long> drained = new ArrayList<>();
        List<OrphanShards.Orphan> orphans = new ArrayList<>();
        Map<String, Long> compacted = new HashMap<>();
        Set<Long> ledShards = new HashSet<>();
        Set<GroupId> proposing = new HashSet<>();
        List<GroupReplica> led = image.groups().values().stream()
                .flatMap(group -> context.view().replica(group.id()).stream())
                .filter(replica -> replica.log().leadership().ready())
                .toList();
        ReaderHolds.Run held = holds.begin(image, led, now.expiryMillis());
        for (GroupReplica replica : led) {
            correctTimes(replica, now);
            replica.shards().forEach(shard -> ledShards.add(shard.uid()));
            if (run(replica, image, held, drained)) {
                proposing.add(replica.group());
            }
            countCompacted(replica, image, compacted);
            orphans.addAll(OrphanShards.find(image, replica.group(), replica.shards()));
        }
        shardFailures.retain(ledShards);
        groupFailures.retain(proposing);
        expiries.retain(image);
        sizes.endRun();
        context.metrics().retain(image);
        context.metrics().compactedTopics().update(compacted);
        ShardReporter.ShardReport report = new ShardReporter.ShardReport(drained, orphans);
        if (!report.isEmpty()) {
            reporter.report(report);
        }
        held.end();
    }

    private static void countCompacted(GroupReplica replica, MetadataImage image, Map<String, Long> records) {
        for (ShardView shard : replica.shards()) {
            image.stream(shard.streamUid())
                    .filter(stream ->
                            stream.topic().isOnlyCompacted() && !stream.topic().isCleaned())
                    .ifPresent(stream ->
                            records.merge(stream.name(), shard.offsets().retained(), Long::sum));
        }
    }

    private static boolean isAhead(ShardView shard, long nowMillis) {
        return shard.lastArrivalMillis() > nowMillis && !ClockRule.isSmall(shard.lastArrivalMillis() - nowMillis);
    }

    private void correctTimes(GroupReplica replica, ClusterTime now) {
        if (!now.isCertain()) {
            return;
        }
        List<Long> ahead = replica.shards().stream()
                .filter(shard -> isAhead(shard, now.millis()))
                .map(ShardView::uid)
                .toList();
        if (!ahead.isEmpty()) {
            LOG.warn(
                    "{}: the last records of {} shards have timestamps in the future; they are treated as having arrived by now",
                    replica.group(),
                    ahead.size());
            propose(
                    replica,
                    GroupCommand.newBuilder()
                            .setCorrectTimes(CorrectTimes.newBuilder()
                                    .setNowMillis(now.millis())
                                    .addAllShardUids(ahead)));
        }
    }

    /** Returns whether anything has expired. */
    private boolean run(GroupReplica replica, MetadataImage image, ReaderHolds.Run held, List<Long> drained) {
        TrimShards.Builder trims = TrimShards.newBuilder();
        Map<Long, Long> excess = new HashMap<>();
        replica.shards().stream()
                .map(ShardView::streamUid)
                .distinct()
                .flatMap(uid -> image.stream(uid).stream())
                .forEach(stream -> excess.putAll(sizes.excess(replica, stream, time().clusterTime())));
        for (ShardView shard : replica.shards()) {
            Optional<StreamInfo> stream = image.stream(shard.streamUid());
            if (stream.isPresent() && !shard.move().isFrozen()) {
                // A corrupt block stops the trimming of its own shard only, until a read triggers its repair.
                shardFailures.attempt(
                        shard.uid(),
                        () -> "The retention of " + new ShardId(shard.number()) + " of stream "
                                + stream.get().name(),
                        () -> trim(replica, shard, stream.get(), excess.getOrDefault(shard.uid(), 0L), held, trims));
                if (isDrained(shard, stream.get()) && !held.needs(shard)) {
                    drained.add(shard.uid());
                }
            }
        }
        if (trims.getTrimsCount() > 0) {
            propose(replica, GroupCommand.newBuilder().setTrimShards(trims));
        }
        return trims.getTrimsCount() > 0;
    }

    /** The size limit, which the records below {@code excess} exceed, applies even if the search by age fails. */
    private void trim(
            GroupReplica replica,
            ShardView shard,
            StreamInfo stream,
            long excess,
            ReaderHolds.Run held,
            TrimShards.Builder trims) {
        long expired = excess;
        try {
            expired = Math.max(excess, expiredByAge(replica, shard, stream, held));
        } finally {
            long first = held.limit(replica, shard, expired);
            if (first > shard.offsets().first()) {
                trims.addTrimsBuilder().setShardUid(shard.uid()).setFirstOffset(first);
            }
        }
    }

    private long expiredByAge(GroupReplica replica, ShardView shard, StreamInfo stream, ReaderHolds.Run held) {
        long retention = RetentionGrace.period(held.retention(stream), stream, time().clusterTime())
                .toMillis();
        long now = Math.min(time().clusterTime().expiryMillis(), held.latestExpiryMillis(stream));
        if (shard.offsets().retained() == 0
                || retention == TopicInfo.FOREVER.toMillis()
                || !expiries.mayHave(shard, retention, now)) {
            return 0;
        }
        long kept =
                positions.expiredBelow(replica, shard.uid(), now - retention).join();
        if (kept <= shard.offsets().first()) {
            expiries.remember(replica, shard);
        }
        return kept;
    }

    /**
     * A closed shard is kept until its retention period ends even if it never held a record, because readers that
     * follow the lineage need it for as long as its parents have records. A hold can keep those for longer, so it also
     * waits until they are gone.
     */
    private boolean isDrained(ShardView shard, StreamInfo stream) {
        return shard.sealed()
                && shard.offsets().retained() == 0
                && context.catalog()
                        .shard(stream, shard.uid())
                        .filter(info -> !info.isOpen())
                        .filter(info -> info.parents().stream()
                                .allMatch(parent -> stream.shard(parent).isEmpty()))
                        .filter(info -> info.closedMillis() + retentionMillis(stream)
                                < time().clusterTime().expiryMillis())
                        .isPresent();
    }

    private void propose(GroupReplica replica, GroupCommand.Builder command) {
        var unused = replica.propose(command.build()).whenComplete((done, failure) -> {
            if (failure == null) {
                groupFailures.succeeded(replica.group());
            } else {
                groupFailures.failed(
                        replica.group(),
                        "The retention of group " + replica.group().value(),
                        failure);
            }
        });
    }

    private long retentionMillis(StreamInfo stream) {
        return RetentionGrace.period(stream, time().clusterTime()).toMillis();
    }

    private TimeSource time() {
        return context.env().time();
    }
}
