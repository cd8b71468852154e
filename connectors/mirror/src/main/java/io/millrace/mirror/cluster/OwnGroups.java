package io.millrace.mirror.cluster;

import com.google.common.collect.Sets;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.ItemKey;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The groups of the cluster that has the copies, and which of them a mirror has seen running on a copy. Such a group's positions are
 * its own, and those of a namesake at the source could make it skip records.
 *
 * <p>A table in that cluster has a mark for each, so that every later run knows. A mark ends with its group, and does not apply after the
 * copy's next promotion. Immutable.
 *
 * @param groups all groups of the cluster
 * @param marks the keys of the table
 */
record OwnGroups(List<GroupSummary> groups, Set<String> marks) {
    private static final String OWN = "own";
    private static final String STOPPED = "stopped";
    private static final String KEY = "mark";
    private static final CreateTableRequest TABLE = CreateTableRequest.newBuilder()
            .setTableName("millrace-mirror-own-groups")
            .setKeyAttribute(KEY)
            .build();

    /** Lists the groups and their marks. Blocks. */
    static OwnGroups read(Site site) {
        // The marks are read first, so that none is newer than the list.
        Set<String> stored = site.table(TABLE.getTableName()).stream()
                .flatMap(any -> site.items(TABLE).stream())
                .map(item -> item.getValuesOrThrow(KEY).getS())
                .collect(Collectors.toSet());
        return new OwnGroups(site.groups(), stored);
    }

    /** Lists the groups, marks those that run on one of the copies, and deletes the marks of those that are gone. Blocks. */
    static OwnGroups observe(Site site, Map<String, String> kclStreams, Collection<StreamLayout> copies) {
        OwnGroups known = read(site);
        Set<String> stored = known.marks();
        List<GroupSummary> groups = known.groups();
        Set<String> identities = groups.stream().map(OwnGroups::identity).collect(Collectors.toSet());
        Set<String> marks = new TreeSet<>(stored);
        marks.removeIf(mark -> !identities.contains(mark.substring(mark.indexOf(' ') + 1)));
        Map<String, StreamLayout> byName =
                copies.stream().collect(Collectors.toMap(StreamLayout::getStreamName, copy -> copy));
        for (GroupSummary group : groups) {
            Positions.streamsOf(group, kclStreams).stream()
                    .flatMap(stream -> Stream.ofNullable(byName.get(stream)))
                    .forEach(copy -> due(group, copy, stored).ifPresent(marks::add));
        }
        List<ItemWrite> writes = new ArrayList<>();
        Sets.difference(marks, stored)
                .forEach(mark -> writes.add(ItemWrite.newBuilder()
                        .setPut(Attributes.newBuilder()
                                .putValues(
                                        KEY,
                                        AttributeValue.newBuilder().setS(mark).build()))
                        .build()));
        Sets.difference(stored, marks)
                .forEach(mark -> writes.add(ItemWrite.newBuilder()
                        .setDelete(ItemKey.newBuilder().setAttribute(KEY).setValue(mark))
                        .build()));
        if (!writes.isEmpty()) {
            site.ensure(TABLE);
            site.write(TABLE, writes);
        }
        return new OwnGroups(groups, marks);
    }

    /** The consumers of an old source may still run when it becomes a copy, so after a promotion only a new start counts. */
    private static Optional<String> due(GroupSummary group, StreamLayout copy, Set<String> stored) {
        boolean wasPromoted = copy.getLineage().getPromotions() > 0;
        if (!runs(group)) {
            return wasPromoted ? Optional.of(mark(STOPPED, group, copy)) : Optional.empty();
        }
        return !wasPromoted || stored.contains(mark(STOPPED, group, copy))
                ? Optional.of(mark(OWN, group, copy))
                : Optional.empty();
    }

    boolean isRunning(String name) {
        return named(name).anyMatch(OwnGroups::runs);
    }

    boolean hasRunOn(String name, StreamLayout copy) {
        return named(name).anyMatch(group -> marks.contains(mark(OWN, group, copy)));
    }

    private Stream<GroupSummary> named(String name) {
        return groups.stream().filter(group -> group.getGroupName().equals(name));
    }

    static boolean runs(GroupSummary group) {
        return group.getWorkerCount() > 0 || group.getHeldLeaseCount() > 0;
    }

    private static String mark(String kind, GroupSummary group, StreamLayout copy) {
        return kind + "/" + copy.getStreamUid() + "/" + copy.getLineage().getPromotions() + " " + identity(group);
    }

    /** A group has no UID, so only its creation time tells it from a deleted one of its name. */
    private static String identity(GroupSummary group) {
        return group.getCreatedMillis() + " " + group.getGroupName();
    }
}
