package io.millrace.mirror.cluster;

import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MirrorName;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.schemas.SchemaIds;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Makes a mirror's streams writable without their source. Each open shard first gets a gap, so that no offset that the source
 * has given out names another record. A run that was interrupted at any point can be repeated. One thread.
 */
public final class ForcedPromotion {
    /** Servers replace a future time with their own. An older gap would expire early, with the positions that lie in it. */
    private static final long NOW = Long.MAX_VALUE;

    private final Site site;
    private final MirrorName name;
    private final Consumer<String> notices;
    private final Waits waits;

    public ForcedPromotion(ClusterCalls cluster, MirrorName name, Consumer<String> notices) {
        site = new Site(cluster);
        this.name = name;
        this.notices = notices;
        waits = new Waits(cluster, notices);
    }

    /**
     * Returns the names of the streams that it has promoted.
     *
     * @param uncopied how many records a shard of the source may have that its copy lacks
     * @param kept the groups that are to continue from the positions that they got in this cluster
     * @throws MirrorException if another group has such positions, or if some streams cannot be promoted, after it has promoted the others
     */
    public List<String> run(Predicate<String> selected, long uncopied, Set<String> kept) {
        List<String> streams = site.streamsOf(name, selected);
        Set<String> doubtful = waits.until("the positions are checked", () -> Optional.of(notAsCopied(streams)));
        doubtful.removeAll(kept);
        if (!doubtful.isEmpty()) {
            throw new MirrorException(
                    "These groups have run in this cluster, so the source's consumers would skip what they have read here: "
                            + String.join(", ", doubtful)
                            + ". Nothing was promoted. If that was a rehearsal, move each group back with"
                            + " 'millrace group reset', or delete its lease table and start the KCL application at TRIM_HORIZON. Then add"
                            + " --keep-positions " + String.join(",", doubtful) + ".");
        }
        List<String> promoted = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        for (String stream : streams) {
            try {
                Optional<StreamLayout> copy = copy(stream);
                if (copy.isPresent()) {
                    if (promoted.isEmpty()) {
                        skipSchemaIds(copy.get());
                    }
                    promote(copy.get(), uncopied);
                    promoted.add(stream);
                } else {
                    notices.accept("Stream " + stream + " is not promoted, because the mirror has no copy of it.");
                }
            } catch (MillraceException e) {
                failures.add("Stream " + stream + " was not promoted: " + e.getMessage());
            }
        }
        if (!failures.isEmpty()) {
            throw new MirrorException(String.join(" ", failures) + " All other streams were promoted.");
        }
        return promoted;
    }

    private Optional<StreamLayout> copy(String stream) {
        return site.find(stream).filter(it -> MirrorName.ofOwner(it.getOwner()).equals(Optional.of(name)));
    }

    /** Returns the groups of the source whose positions in the copies may be ahead of those that were copied. */
    private Set<String> notAsCopied(List<String> streams) {
        List<StreamLayout> copies =
                streams.stream().flatMap(stream -> copy(stream).stream()).toList();
        OwnGroups own = OwnGroups.read(site);
        CopiedPositions copied = new CopiedPositions(site, own.groups());
        StaleLeases leases = new StaleLeases(site.calls());
        Set<String> names = new TreeSet<>();
        for (StreamLayout copy : copies) {
            own.groups().stream()
                    .map(GroupSummary::getGroupName)
                    .filter(group -> copied.mayHaveNamesake(group, copy)
                            && (own.hasRunOn(group, copy) || copied.hasOwn(group, copy)))
                    .forEach(names::add);
            // A former source keeps the leases of the reshards that a rejoin has undone, until a mirror replaces them.
            if (copy.getLineage().getPromotions() > 0) {
                names.addAll(leases.of(copy.getStreamName(), copy, other -> false));
            }
        }
        return names;
    }

    /** A registry that refuses must not prevent the failover. */
    private void skipSchemaIds(StreamLayout copy) {
        try {
            waits.until("the registry has skipped the source's schema IDs", () -> {
                SchemaIds.skip(site.calls(), copy.getLineage().getPromotions() + 1);
                return Optional.of(copy);
            });
        } catch (MillraceException e) {
            notices.accept("warning: New schemas may get IDs that the source has given to others: " + e.getMessage());
        }
    }

    private void promote(StreamLayout copy, long uncopied) {
        String stream = copy.getStreamName();
        site.demote(copy, name.forcedOwner(), "");
        waits.until(
                "stream " + stream + " is writable",
                () -> site.state(site.layout(stream)).filter(state -> {
                    boolean done = !state.layout().getOwner().equals(name.forcedOwner());
                    if (!done) {
                        advance(state, uncopied);
                    }
                    return done;
                }));
    }

    /** A gap is stored together with its length, so a later run adds the same gap to the other shards, and none twice. */
    private void advance(StreamState copy, long uncopied) {
        if (copy.doubtMillis() > 0) {
            notices.accept("Stream " + copy.name()
                    + " may have missed tombstones, so it may have keys that its source has deleted.");
        }
        String mark = "promotion " + (copy.layout().getLineage().getPromotions() + 1) + " with gap ";
        Map<Boolean, List<ImportState>> marked = copy.open().stream()
                .map(copy::state)
                .collect(Collectors.partitioningBy(
                        state -> state.getSourcePosition().startsWith(mark)));
        long gap = marked.getOrDefault(true, List.of()).stream()
                .mapToLong(state -> Long.parseLong(state.getSourcePosition().substring(mark.length())))
                .max()
                .orElseGet(() -> Histories.gap(copy, uncopied));
        List<ImportState> unmarked = marked.getOrDefault(false, List.of());
        unmarked.forEach(state -> site.append(
                copy.layout(),
                state.getShardNumber(),
                ImportBlocksRequest.newBuilder()
                        .setFromOffset(state.getEndOffset())
                        .setToOffset(state.getEndOffset() + gap)
                        .setGapArrivalMillis(NOW)
                        .setSourcePosition(mark + gap)));
        if (unmarked.isEmpty()) {
            Map<Integer, Long> ends = copy.ends();
            ends.replaceAll((shard, end) -> end - gap);
            site.promote(copy.layout(), ends, gap);
        }
    }
}
