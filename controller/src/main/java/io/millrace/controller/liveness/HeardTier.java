package io.millrace.controller.liveness;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TierInfo;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the live nodes report about the tier, and what follows from it (ADR 0098). Pure. */
public final class HeardTier {

    /** The size of a stream in the tier and on one replica's disks, in bytes. */
    public record Sizes(long tieredBytes, long localBytes) {
        public static final Sizes NONE = new Sizes(0, 0);

        Sizes plus(Sizes other) {
            return new Sizes(tieredBytes + other.tieredBytes, localBytes + other.localBytes);
        }
    }

    private final MetadataImage image;
    private final TierInfo tier;
    private final Liveness heard;
    private final Map<NodeId, TierReport> reports = new TreeMap<>();

    public HeardTier(MetadataImage image, Liveness heard, long nowNanos) {
        this.image = image;
        this.heard = heard;
        tier = image.cluster().tier();
        image.nodes().keySet().stream()
                .filter(node -> heard.isAlive(node, nowNanos))
                .forEach(node ->
                        heard.report(node).flatMap(NodeReport::tier).ifPresent(report -> reports.put(node, report)));
    }

    /** Returns the tier that the metadata should have, if it has another. */
    public Optional<TierInfo> due() {
        if (image.groups().isEmpty()) {
            return Optional.empty();
        }
        boolean allHeard = reports.size() == image.nodes().size();
        if (!tier.exists()) {
            // Every node must see the same marker, or one server's own disk could become the only home of records.
            boolean agreed = allHeard && seen().allMatch(TierInfo::exists) && distinct(TierInfo::marker) == 1;
            return agreed ? merged(seen().toList()) : Optional.empty();
        }
        if (allHeard && !reports.isEmpty() && seen().noneMatch(TierInfo::enabled)) {
            return Optional.of(tier.disabled()).filter(next -> !next.equals(tier));
        }
        return merged(seen().filter(seen -> seen.marker().equals(tier.marker())).toList())
                .filter(next -> !next.equals(tier));
    }

    /** Where the settings differ, records stay on the disks longer, and backups count on objects for a shorter time. */
    private Optional<TierInfo> merged(List<TierInfo> seen) {
        return seen.stream()
                .findFirst()
                .map(first -> new TierInfo(
                        true,
                        seen.stream().anyMatch(it -> it.place().equals(tier.place())) ? tier.place() : first.place(),
                        first.marker(),
                        Collections.max(
                                seen.stream().map(TierInfo::localRetention).toList()),
                        Collections.min(seen.stream().map(TierInfo::deleteAfter).toList())));
    }

    /** Returns what is wrong with the tier, in sentences. */
    public List<String> problems() {
        List<String> problems = new ArrayList<>();
        reports.forEach((node, report) ->
                report.problems().forEach(problem -> problems.add("Node " + node + " reports: " + problem)));
        if (seen().noneMatch(TierInfo::enabled)) {
            return problems;
        }
        reports.forEach((node, report) -> {
            if (!report.seen().enabled()) {
                problems.add("Node " + node + " has no tier.place, but other nodes have one; give all nodes the same.");
            }
        });
        if (!tier.exists()) {
            notStarted().ifPresent(problems::add);
        }
        if (distinct(TierInfo::localRetention) > 1 || distinct(TierInfo::deleteAfter) > 1) {
            problems.add(
                    "The nodes have different values of tier.local-retention or tier.delete-after; give all nodes the same.");
        }
        return problems;
    }

    private Optional<String> notStarted() {
        if (seen().filter(TierInfo::exists).map(TierInfo::marker).distinct().count() <= 1) {
            return Optional.empty();
        }
        String places = reports.entrySet().stream()
                .filter(report -> report.getValue().seen().exists())
                .map(report ->
                        report.getKey() + " has " + report.getValue().seen().place())
                .collect(Collectors.joining(", "));
        return Optional.of("The nodes do not see the same objects in tier.place (" + places
                + "), so nothing is uploaded; give all nodes the same bucket, or a directory that they share.");
    }

    /** Returns the sizes of the streams that upload records or have objects, by UID, as the leaders of their groups report them. */
    public Map<Long, Sizes> sizes() {
        Map<Long, Sizes> sizes = new HashMap<>();
        fromLeaders()
                .forEach(usage -> sizes.merge(
                        usage.streamUid(), new Sizes(usage.tieredBytes(), usage.localBytes()), Sizes::plus));
        return sizes;
    }

    /** Returns whether {@link #sizes} covers all groups of a stream, so that a missing size means that it has no objects. */
    public boolean covers(StreamInfo stream) {
        Set<GroupId> measured = fromLeaders().map(TierReport.Usage::group).collect(Collectors.toSet());
        return stream.allShards().stream().allMatch(shard -> measured.contains(shard.group()));
    }

    private Stream<TierReport.Usage> fromLeaders() {
        return reports.entrySet().stream()
                .flatMap(report -> report.getValue().streams().stream()
                        .filter(usage -> heard.leader(usage.group())
                                .filter(claim -> claim.node().equals(report.getKey()))
                                .isPresent()));
    }

    /** Returns whether a node has seen another cluster that uses or claims the tier. */
    public boolean hasRival() {
        return reports.values().stream()
                .flatMap(report -> report.otherClusters().stream())
                .anyMatch(others -> !others.isEmpty());
    }

    /** Returns why this cluster should not adopt the objects of earlier clusters yet. */
    public Optional<String> objectionToAdoption() {
        List<List<String>> looked = reports.values().stream()
                .flatMap(report -> report.otherClusters().stream())
                .toList();
        if (looked.isEmpty()) {
            return Optional.of(
                    "No node has checked yet whether another cluster uses the tier; see `millrace tier status`, and try again.");
        }
        return looked.stream()
                .flatMap(List::stream)
                .findFirst()
                .map(other -> "Cluster " + other
                        + " has used the tier in the last five minutes or claims it, and would lose the objects"
                        + " that this cluster deletes. If that cluster is stopped for good, add --force.");
    }

    private Stream<TierInfo> seen() {
        return reports.values().stream().map(TierReport::seen);
    }

    private long distinct(Function<TierInfo, Object> property) {
        return seen().filter(TierInfo::enabled).map(property).distinct().count();
    }
}
