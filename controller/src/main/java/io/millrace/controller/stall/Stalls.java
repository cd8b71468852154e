package io.millrace.controller.stall;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.SafeText;
import io.millrace.common.function.Functions;
import io.millrace.common.metadata.Definitions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StallLimits;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.lag.GroupLag;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The stalls of deliveries and functions, on the leading controller. Servers report the stalls whose cause they know.
 * The controller adds the shards that make no progress although no server reports them. Thread-safe.
 */
public final class Stalls {

    private static final Logger LOG = LoggerFactory.getLogger(Stalls.class);

    private final Supplier<CoordinationState> groups;
    private final TimeSource time;
    private final ReportedStalls reported;
    private final Map<String, ProgressWatch> watchesByGroup = new HashMap<>();
    private final Set<String> loggedGroups = new HashSet<>();

    public Stalls(Supplier<CoordinationState> groups, TimeSource time) {
        this.groups = groups;
        this.time = time;
        reported = new ReportedStalls(time);
    }

    /** Replaces a server's report about a definition. An empty list withdraws it. */
    public synchronized void report(String definitionId, String server, List<StalledSource> sources) {
        reported.report(definitionId, server, sources);
    }

    /** Returns the stalls of an active delivery or function, longest first. */
    public synchronized List<StalledSource> of(DefinitionState definition) {
        return Stream.concat(reported.of(definition.getId()).stream(), unreported(definition).stream())
                .sorted(Comparator.comparingLong(StalledSource::sinceMillis))
                .limit(StallLimits.MAX_SOURCES)
                .toList();
    }

    /**
     * Takes a measurement of a consumer group, which is ignored unless the group belongs to an active delivery or function.
     *
     * @return the duration in milliseconds of the longest stall that no server reports, or 0
     */
    public synchronized long observe(ConsumerGroup group, GroupLag lag, MetadataImage image) {
        DefinitionState definition = owner(group.name(), image).orElse(null);
        if (definition == null) {
            watchesByGroup.remove(group.name());
            loggedGroups.remove(group.name());
            return 0;
        }
        watchesByGroup
                .compute(
                        group.name(),
                        (name, watch) -> watch != null && watch.watches(definition)
                                ? watch
                                : new ProgressWatch(definition, time))
                .observe(group, lag, image);
        StalledSource longest = unreported(definition).stream()
                .min(Comparator.comparingLong(StalledSource::sinceMillis))
                .orElse(null);
        if (longest == null) {
            loggedGroups.remove(group.name());
            return 0;
        }
        if (loggedGroups.add(group.name())) {
            LOG.warn(
                    "The {} {} has been stalled on {} since {}: {}",
                    definition.getKind(),
                    SafeText.of(definition.getName()),
                    longest.shardId(),
                    Instant.ofEpochMilli(longest.sinceMillis()),
                    longest.reason());
        }
        return Math.max(1, time.wallMillis() - longest.sinceMillis());
    }

    /** Forgets the measurements of all other consumer groups. */
    public synchronized void keepOnly(Collection<String> groupNames) {
        Set<String> names = new HashSet<>(groupNames);
        watchesByGroup.keySet().retainAll(names);
        loggedGroups.retainAll(names);
    }

    private static Optional<DefinitionState> owner(String group, MetadataImage image) {
        int dot = group.indexOf('.');
        String kind = dot < 0 ? "" : group.substring(0, dot);
        return kind.equals(Functions.KIND) || kind.equals(Deliveries.KIND)
                ? image.definitions()
                        .find(kind, group.substring(dot + 1))
                        .filter(definition -> definition.getStage() == DefinitionStage.DEFINITION_STAGE_ACTIVE)
                : Optional.empty();
    }

    /** A report that names no shard may concern any of them. */
    private List<StalledSource> unreported(DefinitionState definition) {
        String name = Definitions.group(definition.getKind(), definition.getName());
        ProgressWatch watch = watchesByGroup.get(name);
        Set<String> explained = reported.of(definition.getId()).stream()
                .map(StalledSource::shardId)
                .collect(Collectors.toSet());
        if (watch == null || !watch.watches(definition) || explained.contains("")) {
            return List.of();
        }
        return groups.get().group(name).map(watch::stalled).orElse(List.of()).stream()
                .filter(source -> !explained.contains(source.shardId()))
                .toList();
    }
}
