package io.millrace.cli.topic;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.millrace.cli.connection.Cluster;
import io.millrace.cli.resource.Differences;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.TopicDescription;
import io.millrace.common.metadata.Partitioning;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The topic configs of a {@link DeclaredStream}, which include its retention and compaction. */
public final class DeclaredConfigs {

    private final String name;
    private Optional<Map<String, String>> created = Optional.empty();

    /** An empty value resets the config. */
    private final Map<String, Optional<String>> changed = new TreeMap<>();

    private boolean isStream;

    /** Whether {@code stream retention} has the last word, which has no effect unless records expire. */
    private boolean hasPeriod;

    DeclaredConfigs(String name) {
        this.name = name;
    }

    void createTopic(Map<String, String> configs) {
        created = Optional.of(TopicConfigs.checked(configs));
    }

    void createStream(Duration retention, Map<String, String> others) {
        Map<String, String> configs = new TreeMap<>(others);
        configs.put(TopicConfigs.RETENTION_MS, String.valueOf(retention.toMillis()));
        createTopic(configs);
        isStream = true;
    }

    public void change(Map<String, String> set, List<String> reset) {
        TopicConfigs.checked(set).forEach((config, value) -> changed.put(config, Optional.of(value)));
        reset.forEach(config -> changed.put(TopicConfigs.named(config).name(), Optional.empty()));
        hasPeriod &= Stream.of(TopicConfigs.CLEANUP_POLICY, TopicConfigs.RETENTION_MS)
                .noneMatch(config -> set.containsKey(config) || reset.contains(config));
    }

    public void setRetention(Duration period) {
        if (period.isZero()) {
            throw CommandFailure.usage("the retention period must be greater than zero");
        }
        boolean isForever = period.equals(TopicInfo.FOREVER);
        change(Map.of(TopicConfigs.RETENTION_MS, isForever ? "-1" : String.valueOf(period.toMillis())), List.of());
        hasPeriod = !isForever;
    }

    boolean names(String config) {
        return changed.containsKey(config);
    }

    /** Returns the configs that should be set, given those that are. */
    Map<String, String> wanted(Map<String, String> present) {
        Map<String, String> configs = new TreeMap<>(created.orElse(present));
        changed.forEach((config, value) -> configs.compute(config, (key, before) -> value.orElse(null)));
        return configs;
    }

    void check() {
        check(new TopicInfo(Partitioning.UNDECIDED, false, wanted(Map.of())));
    }

    private void check(TopicInfo wanted) {
        if (hasPeriod && !wanted.expiresRecords()) {
            throw CommandFailure.usage("it has no retention period, because its cleanup.policy lacks delete; remove the"
                    + " line `stream retention`, or add `stream compaction " + name + " on --expire`");
        }
        if (wanted.minCompactionLagMillis() > wanted.maxCompactionLagMillis()) {
            throw CommandFailure.usage("min.compaction.lag.ms must not exceed max.compaction.lag.ms");
        }
    }

    /** @param maxRecordKib the present size, if {@code stream create} defines it, which the servers also show as a config */
    void compare(
            Cluster cluster,
            TopicDescription topic,
            Optional<Integer> maxRecordKib,
            StoredRecords records,
            Differences all) {
        TopicInfo present = new TopicInfo(Partitioning.UNDECIDED, false, topic.configs(), topic.defaults());
        Map<String, String> configs = wanted(topic.configs());
        maxRecordKib
                .map(kib -> String.valueOf(TopicConfigs.maxMessageBytes(kib)))
                .ifPresent(bytes -> configs.put(TopicConfigs.MAX_MESSAGE_BYTES, bytes));
        TopicInfo wanted = present.withConfigs(configs);
        check(wanted);
        List<String> differing = Sets.union(configs.keySet(), topic.configs().keySet()).stream()
                .filter(config -> !meaning(wanted, config).equals(meaning(present, config)))
                .sorted()
                .toList();
        List<String> harmless =
                deletes(present, wanted, records) ? harmless(present, wanted, differing, records) : differing;
        harmless.forEach(config -> describe(config, wanted, present, all));
        all.applyWith(() -> apply(cluster, present, wanted, harmless));

        List<String> words = new ArrayList<>(List.of("topic", "configure", name));
        for (String config : differing) {
            if (!harmless.contains(config)) {
                describe(config, wanted, present, all);
                words.addAll(List.of("--config", config + "=" + wanted.value(config)));
            }
        }
        all.leave("That may delete records, or move their keys. To accept that, run "
                + Differences.command(words.toArray(String[]::new)) + ".");
    }

    /** The cleanup policy comes last, because it is harmless or not depending on the limits. */
    private static List<String> harmless(
            TopicInfo present, TopicInfo wanted, List<String> differing, StoredRecords records) {
        List<String> harmless = new ArrayList<>();
        Map<String, String> accepted = new TreeMap<>(present.configs());
        for (String config : differing.stream()
                .sorted(Comparator.comparing(TopicConfigs.CLEANUP_POLICY::equals))
                .toList()) {
            Map<String, String> next = new TreeMap<>(accepted);
            next.put(config, wanted.value(config));
            if (!deletes(present, present.withConfigs(next), records)) {
                accepted = next;
                harmless.add(config);
            }
        }
        return harmless;
    }

    /** Returns whether the second settings may remove a stored record that the first ones keep, or misplace its key. */
    private static boolean deletes(TopicInfo before, TopicInfo after, StoredRecords records) {
        // Without a limit, the size is -1, which is the largest unsigned number.
        boolean expiresSooner = TopicConfigs.retention(after).compareTo(TopicConfigs.retention(before)) < 0
                || Long.compareUnsigned(after.retentionBytes(), before.retentionBytes()) < 0;
        boolean compactsSooner = after.isCompacted()
                && (!before.isCompacted()
                        || after.minCompactionLagMillis() < before.minCompactionLagMillis()
                        || after.deleteRetentionMillis() < before.deleteRetentionMillis());
        boolean movesKeys = !after.value(TopicConfigs.KEY_PLACEMENT).equals(before.value(TopicConfigs.KEY_PLACEMENT));
        return (movesKeys && records.mayHaveKeys())
                || (expiresSooner && records.mayExist())
                || (compactsSooner && records.mayBeCompactedAway());
    }

    private static Object meaning(TopicInfo topic, String config) {
        return config.equals(TopicConfigs.CLEANUP_POLICY)
                ? List.of(topic.isCompacted(), topic.expiresRecords())
                : topic.value(config);
    }

    private void describe(String config, TopicInfo wanted, TopicInfo present, Differences all) {
        if (isPeriod(config)
                && wanted.expiresRecords()
                && present.expiresRecords()
                && !TopicConfigs.retention(wanted).equals(TopicConfigs.retention(present))) {
            all.of("--retention", wanted, present, TopicConfigs::retention);
        } else {
            String option = isStream && config.equals(TopicConfigs.CLEANUP_POLICY) ? "--compact" : "--config";
            all.of(option, config, wanted.value(config), present.value(config));
        }
    }

    /** A period that a stream command declares is set with its call, which has its own permissions and limits. */
    private void apply(Cluster cluster, TopicInfo present, TopicInfo wanted, List<String> configs) {
        if (configs.size() == 1
                && isPeriod(configs.getFirst())
                && wanted.expiresRecords()
                && present.expiresRecords()) {
            cluster.admin().updateRetention(name, TopicConfigs.retention(wanted));
            return;
        }
        cluster.topics()
                .configure(
                        name,
                        Maps.filterKeys(wanted.configs(), configs::contains),
                        configs.stream()
                                .filter(config -> !wanted.configs().containsKey(config))
                                .toList());
    }

    private boolean isPeriod(String config) {
        return config.equals(TopicConfigs.RETENTION_MS) && (hasPeriod || (isStream && !names(config)));
    }
}
