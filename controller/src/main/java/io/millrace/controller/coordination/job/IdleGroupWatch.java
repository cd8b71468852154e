package io.millrace.controller.coordination.job;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.cluster.command.LimitUsage;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.command.IdleGroup;
import io.millrace.controller.kafkagroup.state.KafkaGroupLimits;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.controller.status.Finding;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.DeleteIdleGroupsCommand;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns about idle groups, and deletes them if {@code retention.idle-groups} is set. Only {@link #findings} is thread-safe. */
public final class IdleGroupWatch {

    /** After an outage, consumers need time to show that they still exist. */
    public static final Duration LEADER_GRACE = Duration.ofMinutes(10);

    private static final Logger LOG = LoggerFactory.getLogger(IdleGroupWatch.class);
    private static final Duration REPORTED_AFTER = Duration.ofDays(1);
    private static final int WARNING_PERCENT = 25;
    private static final int MAX_DELETIONS = 1000;
    private static final int MAX_NAMED = 3;
    private static final String ADVICE =
            " `millrace group prune --idle 1d --dry-run` lists idle groups, and retention.idle-groups deletes them automatically.";

    private final CoordinationLog log;
    private final GroupMetrics metrics;
    private final TimeSource time;
    private final Supplier<Optional<Duration>> retention;
    private long leadsSinceNanos;
    private volatile Optional<Finding> crowding = Optional.empty();

    IdleGroupWatch(CoordinationLog log, GroupMetrics metrics, TimeSource time, Supplier<Optional<Duration>> retention) {
        this.log = log;
        this.metrics = metrics;
        this.time = time;
        this.retention = retention;
    }

    void lead() {
        leadsSinceNanos = time.monotonicNanos();
    }

    /** @param idle all groups that nobody uses; empty unless this controller leads */
    void look(List<IdleGroup> idle, Quotas quotas) {
        crowding = crowding(idleFor(idle, REPORTED_AFTER).toList(), quotas);
        if (time.monotonicNanos() - leadsSinceNanos >= LEADER_GRACE.toNanos()) {
            retention
                    .get()
                    .ifPresent(period -> delete(
                            idleFor(idle, period)
                                    .limit(MAX_DELETIONS)
                                    .map(IdleGroup::name)
                                    .toList(),
                            period));
        }
    }

    private Stream<IdleGroup> idleFor(List<IdleGroup> idle, Duration period) {
        return idle.stream().filter(group -> group.isIdleFor(period, time.clusterTime()));
    }

    private static Optional<Finding> crowding(List<IdleGroup> idle, Quotas quotas) {
        Map<Boolean, LongSummaryStatistics> byKind = idle.stream()
                .collect(Collectors.partitioningBy(IdleGroup::kafka, Collectors.summarizingLong(IdleGroup::positions)));
        LongSummaryStatistics kafka = Objects.requireNonNull(byKind.get(true));
        LongSummaryStatistics others = Objects.requireNonNull(byKind.get(false));
        return Stream.of(
                        new LimitUsage("kafka-groups", kafka.getCount(), quotas.kafkaGroups()),
                        new LimitUsage(
                                "kafka-offset-bytes",
                                kafka.getSum() * KafkaGroups.bytes(KafkaOffsetState.getDefaultInstance()),
                                KafkaGroupLimits.MAX_CLUSTER_BYTES),
                        new LimitUsage("consumer-groups", others.getCount(), quotas.consumerGroups()),
                        new LimitUsage("leases-per-cluster", others.getSum(), quotas.leasesPerCluster()))
                .filter(limit -> limit.percent() >= WARNING_PERCENT)
                .max(Comparator.comparingLong(LimitUsage::percent))
                .map(limit -> Finding.Kind.IDLE_GROUPS.of("Consumer groups that have been idle for a day or more take "
                        + limit.percent() + "% of the limit " + limit.limit() + "." + ADVICE));
    }

    private void delete(List<String> names, Duration period) {
        if (names.isEmpty()) {
            return;
        }
        log.propose(
                CoordinationEntry.newBuilder()
                        .setDeleteIdleGroups(DeleteIdleGroupsCommand.newBuilder()
                                .addAllGroups(names)
                                .setIdleMillis(period.toMillis()))
                        .build(),
                new CoordinationLog.Decision() {
                    @Override
                    public void decided(CoordinationOutcome outcome) {
                        CoordinationState state = log.state();
                        names.stream()
                                .filter(name -> state.group(name).isEmpty()
                                        && state.kafkaGroups().group(name).isEmpty())
                                .forEach(name -> LOG.info(
                                        "Consumer group {} was deleted, because it was idle for longer than retention.idle-groups",
                                        name));
                    }

                    @Override
                    public void failed(MillraceException reason) {
                        LOG.info("The deletion of idle consumer groups will be retried: {}", reason.toString());
                    }
                });
    }

    List<Finding> findings() {
        List<Finding> findings = new ArrayList<>(crowding.stream().toList());
        List<String> losing = metrics.abandonedAndLosing();
        if (!losing.isEmpty()) {
            findings.add(Finding.Kind.IDLE_GROUPS.of("Records expire unread for consumer groups that seem abandoned: "
                    + String.join(", ", losing.subList(0, Math.min(MAX_NAMED, losing.size())))
                    + (losing.size() > MAX_NAMED ? " and " + (losing.size() - MAX_NAMED) + " more" : "")
                    + ". Start those that are still needed." + ADVICE));
        }
        return findings;
    }
}
