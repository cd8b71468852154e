package io.millrace.mirror.kafka;

import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.GroupConfigs;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.ClusterGroupConfigs;
import io.millrace.mirror.Parallel;
import io.millrace.mirror.migration.Finding;
import io.millrace.mirror.migration.Names;
import io.millrace.proto.api.v1.KafkaGroupSummary;
import io.millrace.proto.api.v1.ListKafkaGroupsResponse;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Gives groups the configs that they have in Kafka, even if they have no offsets or do not exist yet. One thread. */
final class GroupConfigCopy {

    private final ClusterCalls calls;
    private final Predicate<String> topics;
    private final Executor executor;

    /** Kafka's configs of the groups that this run has dealt with. */
    private final Map<String, Map<String, String>> followed = new ConcurrentHashMap<>();

    /**
     * What was done, or would be.
     *
     * @param copied the groups that get configs
     * @param findings what is not copied, and configs that only Millrace has
     * @param obstacle what prevents a promotion, or empty
     */
    record Result(List<String> copied, List<Finding> findings, String obstacle) {}

    /** @param topics selects the topics that are copied */
    GroupConfigCopy(ClusterCalls calls, Predicate<String> topics, Executor executor) {
        this.calls = calls;
        this.topics = topics;
        this.executor = executor;
    }

    /** Changes nothing. */
    Result check(SourceGroups groups) {
        return run(groups, name -> true, false);
    }

    /** @param thorough whether groups that have not changed in Kafka are compared too, which makes the result complete */
    Result copy(SourceGroups groups, boolean thorough) {
        return run(groups, name -> thorough || !inKafka(name, groups).equals(followed.get(name)), true);
    }

    private Result run(SourceGroups groups, Predicate<String> due, boolean stores) {
        Set<String> names = new TreeSet<>(groups.configs().byGroup().keySet());
        names.addAll(groups.shareGroups());
        names.addAll(followed.keySet());
        names.removeAll(groups.configs().unreadable());
        ListKafkaGroupsResponse own = ClusterGroupConfigs.list(calls);
        Set<String> others = own.getGroupsList().stream()
                .map(KafkaGroupSummary::getGroupName)
                .collect(Collectors.toCollection(HashSet::new));
        groups.withOffsets().forEach(others::remove);
        List<Result> results = Parallel.map(
                names.stream().filter(due).toList(),
                executor,
                name -> ofGroup(name, groups, others.contains(name), stores));

        List<Finding> findings = hidden(groups);
        results.forEach(result -> findings.addAll(result.findings()));
        List<String> kept = own.getConfiguredNamesList().stream()
                .filter(name ->
                        !names.contains(name) && !groups.configs().unreadable().contains(name))
                .toList();
        if (!kept.isEmpty()) {
            findings.add(Finding.note("Kafka shows no configs for these groups, which keep those that they have here: "
                    + Names.all(kept) + "."));
        }
        return new Result(
                results.stream().flatMap(result -> result.copied().stream()).toList(),
                findings,
                results.stream()
                        .map(Result::obstacle)
                        .filter(text -> !text.isEmpty())
                        .findFirst()
                        .orElse(""));
    }

    private static List<Finding> hidden(SourceGroups groups) {
        List<Finding> findings = new ArrayList<>();
        if (!groups.configs().complete()) {
            findings.add(Finding.warning(
                    "The configs of groups that do not exist yet are not copied. Kafka lists them from version 4.1,"
                            + " if this user has DescribeConfigs on the cluster."));
        }
        if (!groups.configs().unreadable().isEmpty()) {
            findings.add(Finding.warning(
                    "Kafka does not show the configs of these groups, so any that they have are not copied: "
                            + Names.all(groups.configs().unreadable()) + ". Allow DescribeConfigs on them."));
        }
        return findings;
    }

    private static Map<String, String> inKafka(String group, SourceGroups groups) {
        return groups.configs().byGroup().getOrDefault(group, Map.of());
    }

    /** @param inUse whether the group exists in Millrace for another reason than this migration, such as an earlier one */
    private Result ofGroup(String name, SourceGroups groups, boolean inUse, boolean stores) {
        List<Finding> findings = new ArrayList<>();
        try {
            Map<String, String> configs = accepted(
                    inKafka(name, groups),
                    some -> ClusterGroupConfigs.rejection(calls, name, some),
                    (config, reason) -> findings.add(Finding.warning(
                            "The config " + config + " of group " + name + " is not copied: " + reason)));
            boolean keeps = inUse && !ClusterGroupConfigs.read(calls, name).equals(configs);
            if (keeps) {
                findings.add(Finding.warning("The configs of group " + name
                        + " are not copied, because it is in use here with others. Kafka has " + new TreeMap<>(configs)
                        + "."));
            } else if (stores) {
                ClusterGroupConfigs.store(calls, name, configs);
            }
            if (stores) {
                followed.put(name, inKafka(name, groups));
            }
            new GroupConfigs(configs)
                    .deadLetterTopic()
                    .filter(topics.negate())
                    .ifPresent(topic ->
                            findings.add(Finding.warning("Topic " + topic + ", which gets the dead letters of group "
                                    + name + ", is not copied. Select it, or create it here.")));
            return new Result(keeps || configs.isEmpty() ? List.of() : List.of(name), findings, "");
        } catch (MillraceException e) {
            if (ClusterCalls.isTransient(e)) {
                throw e;
            }
            findings.add(Finding.warning("The configs of group " + name + " are not copied: " + e.getMessage()));
            return new Result(
                    List.of(),
                    findings,
                    groups.shareGroups().contains(name)
                            ? "Millrace rejects share group " + name + ": " + e.getMessage()
                            : "");
        }
    }

    /**
     * Returns as many of the configs as Millrace accepts together.
     *
     * @param rejection tells why the cluster rejects some configs
     * @param dropped receives the name of each other config, and the reason
     */
    static Map<String, String> accepted(
            Map<String, String> configs,
            Function<Map<String, String>, Optional<String>> rejection,
            BiConsumer<String, String> dropped) {
        Map<String, String> open = new TreeMap<>();
        new TreeMap<>(configs).forEach((name, value) -> {
            try {
                open.put(name, GroupConfigs.checked(name, value));
            } catch (MillraceException invalid) {
                dropped.accept(name, String.valueOf(invalid.getMessage()));
            }
        });
        if (open.isEmpty() || rejection.apply(open).isEmpty()) {
            return open;
        }
        Map<String, String> accepted = new TreeMap<>();
        Map<String, String> reasons = new TreeMap<>();
        // A heartbeat interval may be valid only after its session timeout was accepted.
        do {
            reasons.clear();
            open.forEach((name, value) -> {
                accepted.put(name, value);
                rejection.apply(accepted).ifPresent(reason -> {
                    accepted.remove(name);
                    reasons.put(name, reason);
                });
            });
        } while (open.keySet().removeAll(accepted.keySet()));
        reasons.forEach(dropped);
        return accepted;
    }
}
