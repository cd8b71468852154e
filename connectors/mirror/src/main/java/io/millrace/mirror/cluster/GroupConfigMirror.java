package io.millrace.mirror.cluster;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.ClusterGroupConfigs;
import io.millrace.proto.api.v1.GroupSummary;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Copies the configs of the groups that read the copies, and of those that read nothing yet. {@link Positions} copies those of share
 * groups that have start offsets, which must not arrive without them. Thread-safe.
 */
final class GroupConfigMirror {

    private final ClusterCalls source;
    private final ClusterCalls destination;

    /** The source's configs as they were last copied. Only changes are copied again, or a mirror in the other direction would undo them. */
    private final Map<String, Map<String, String>> copied = new ConcurrentHashMap<>();

    GroupConfigMirror(ClusterCalls source, ClusterCalls destination) {
        this.source = source;
        this.destination = destination;
    }

    /**
     * Throws only transient failures.
     *
     * @param originals the source's groups
     * @param own the destination's groups
     * @param copies the names of the mirror's streams
     */
    void copy(List<GroupSummary> originals, List<GroupSummary> own, Set<String> copies, Consumer<String> notices) {
        Set<String> names = new TreeSet<>(copied.keySet());
        attempt(
                "Kafka groups",
                notices,
                () -> names.addAll(ClusterGroupConfigs.list(source).getConfiguredNamesList()));
        Set<String> readers = new HashSet<>();
        for (GroupSummary group : originals) {
            if (!group.getKafkaProtocol().isEmpty() && group.getStreamNamesCount() > 0) {
                if (group.getKafkaProtocol().equals("share")
                        || Collections.disjoint(group.getStreamNamesList(), copies)) {
                    names.remove(group.getGroupName());
                } else {
                    readers.add(group.getGroupName());
                }
            }
        }
        // The source may have lost a reader's configs while no mirror ran.
        if (!readers.isEmpty()) {
            attempt(
                    "Kafka groups",
                    notices,
                    () -> ClusterGroupConfigs.list(destination).getConfiguredNamesList().stream()
                            .filter(readers::contains)
                            .forEach(names::add));
        }
        Set<String> inUse = own.stream()
                .filter(group -> group.getWorkerCount() > 0
                        || !(readers.contains(group.getGroupName()) || copies.containsAll(group.getStreamNamesList())))
                .map(GroupSummary::getGroupName)
                .collect(Collectors.toSet());
        names.forEach(name -> attempt("group " + name, notices, () -> copy(name, inUse.contains(name))));
    }

    private void copy(String group, boolean inUse) {
        Map<String, String> configs = ClusterGroupConfigs.read(source, group);
        if (configs.equals(copied.get(group))) {
            return;
        }
        if (inUse && !ClusterGroupConfigs.read(destination, group).equals(configs)) {
            throw new MillraceException(ErrorCode.RESOURCE_IN_USE, "It is in use in this cluster.");
        }
        ClusterGroupConfigs.store(destination, group, configs);
        if (configs.isEmpty()) {
            copied.remove(group);
        } else {
            copied.put(group, configs);
        }
    }

    private static void attempt(String subject, Consumer<String> notices, Runnable step) {
        try {
            step.run();
        } catch (MillraceException e) {
            if (ClusterCalls.isTransient(e)) {
                throw e;
            }
            notices.accept("The configs of " + subject + " are not copied: " + e.getMessage());
        }
    }
}
