package io.millrace.mirror.kafka;

import com.google.common.util.concurrent.MoreExecutors;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.env.TimeSource;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.migration.Migration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/** A model of a Kafka cluster with one topic and one group, as a migration sees it. */
public final class TopicModel {
    /** Passes a call through the gates of a run. */
    public interface Gate {
        <T> T pass(String method, Supplier<T> call);
    }

    /** The log of a partition, and the group's offset in it. */
    public static final class Log {
        public final NavigableMap<Long, BatchRecord> records = new TreeMap<>();
        public long first;
        public long end;
        public long committed = -1;
        /** The offset at which an unclean leader has begun the second epoch. */
        public long secondEpoch = Long.MAX_VALUE;
    }

    public final List<Log> logs = new ArrayList<>(List.of(new Log()));
    public long id = 1;
    public boolean hasTransactions;
    public boolean isFetchShort;

    private final String topic;
    private final String group;
    private final String cleanupPolicy;
    private final Gate gate;

    public TopicModel(String topic, String group, String cleanupPolicy, Gate gate) {
        this.topic = topic;
        this.group = group;
        this.cleanupPolicy = cleanupPolicy;
        this.gate = gate;
    }

    /** Returns the real migration from this cluster. */
    public Migration migration(ClusterCalls calls, TimeSource time, boolean keepsDeleted, Consumer<String> notices) {
        KafkaMigration.Scope scope = new KafkaMigration.Scope(
                any -> true,
                false,
                false,
                Optional.empty(),
                false,
                any -> keepsDeleted,
                false,
                false,
                BatchCompression.NONE);
        return new KafkaMigration(new Source(), scope, calls, time, MoreExecutors.newDirectExecutorService(), notices);
    }

    private TopicDescription description() {
        return new TopicDescription(
                topic,
                false,
                IntStream.range(0, logs.size())
                        .mapToObj(number -> new TopicPartitionInfo(number, null, List.of(), List.of()))
                        .toList(),
                Set.of(),
                new Uuid(1, id));
    }

    private <T> Map<TopicPartition, T> ofLogs(Collection<TopicPartition> partitions, Function<Log, T> value) {
        return partitions.stream()
                .filter(partition -> partition.partition() < logs.size())
                .collect(Collectors.toMap(
                        partition -> partition, partition -> value.apply(logs.get(partition.partition()))));
    }

    private Map<TopicPartition, Fetched> fetch(Map<TopicPartition, OffsetAndMetadata> from) {
        requireSameEpochs(from);
        Map<TopicPartition, Fetched> fetched = new HashMap<>();
        ofLogs(from.keySet(), log -> log).forEach((partition, log) -> {
            long start = from.get(partition).offset();
            if (start < log.first || start > log.end) {
                throw new OffsetOutOfRangeException(Map.of(partition, start));
            }
            long end = isFetchShort ? Math.min(log.end, start + 1) : log.end;
            if (end > start) {
                fetched.put(
                        partition,
                        new Fetched(
                                log.records.subMap(start, end).entrySet().stream()
                                        .map(it -> new Fetched.Entry(it.getKey(), it.getValue()))
                                        .toList(),
                                end,
                                end > log.secondEpoch ? 1 : 0));
            }
        });
        isFetchShort = false;
        return fetched;
    }

    private boolean requireSameEpochs(Map<TopicPartition, OffsetAndMetadata> from) {
        ofLogs(from.keySet(), log -> log).forEach((partition, log) -> {
            OffsetAndMetadata start = from.get(partition);
            if (start.leaderEpoch().equals(Optional.of(0)) && start.offset() > log.secondEpoch) {
                throw new LogTruncationException(Map.of(partition, start.offset()), Map.of());
            }
        });
        return true;
    }

    private SourceGroups groups(Predicate<String> topics) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (int number = 0; number < logs.size(); number++) {
            if (topics.test(topic) && logs.get(number).committed >= 0) {
                offsets.put(new TopicPartition(topic, number), new OffsetAndMetadata(logs.get(number).committed));
            }
        }
        return new SourceGroups(
                new TreeMap<>(Map.of(group, offsets)),
                Set.of(),
                Set.of(),
                Set.of(),
                Set.of(),
                new SourceGroupConfigs(Map.of(), Set.of(), true));
    }

    /** What decides nothing about records or offsets passes no gate. */
    private final class Source implements KafkaSource, PartitionReader {
        @Override
        public PartitionReader reader() {
            return this;
        }

        @Override
        public Map<TopicPartition, Fetched> read(Map<TopicPartition, OffsetAndMetadata> from) {
            return gate.pass("Fetch", () -> fetch(from));
        }

        @Override
        public void validate(Map<TopicPartition, OffsetAndMetadata> ends) {
            var unused = gate.pass("GetEpochs", () -> requireSameEpochs(ends));
        }

        @Override
        public Map<String, TopicDescription> describe(Collection<String> names) {
            return names.isEmpty() ? Map.of() : gate.pass("DescribeTopics", () -> Map.of(topic, description()));
        }

        @Override
        public SortedMap<String, SourceTopic> topics(Predicate<String> selected) {
            return gate.pass(
                    "ListTopics",
                    () -> new TreeMap<>(Map.of(
                            topic,
                            SourceTopic.of(
                                    description(),
                                    List.of(
                                            new ConfigEntry("cleanup.policy", cleanupPolicy),
                                            new ConfigEntry("retention.ms", "604800000"))))));
        }

        @Override
        public Map<TopicPartition, Long> offsets(Collection<TopicPartition> partitions, OffsetSpec spec) {
            boolean isEarliest = spec instanceof OffsetSpec.EarliestSpec;
            return gate.pass("ListOffsets", () -> ofLogs(partitions, log -> isEarliest ? log.first : log.end));
        }

        @Override
        public SourceGroups groups(Predicate<String> topics, boolean thorough) {
            return gate.pass("ListGroups", () -> TopicModel.this.groups(topics));
        }

        @Override
        public Map<TopicPartition, Long> stableOffsets(Collection<TopicPartition> partitions) {
            return ofLogs(partitions, log -> log.end);
        }

        @Override
        public Set<String> topicNames() {
            return Set.of(topic);
        }

        @Override
        public Map<TopicPartition, Long> firstTimestamps(Collection<TopicPartition> partitions) {
            return Map.of();
        }

        @Override
        public Map<TopicPartition, Long> sizes() {
            return Map.of();
        }

        @Override
        public boolean mayHaveTransactions(TopicPartition partition) {
            return hasTransactions;
        }

        @Override
        public List<String> transactions(TopicPartition partition) {
            return List.of();
        }

        @Override
        public Optional<List<Integer>> coordinators() {
            return Optional.of(List.of(1));
        }

        @Override
        public Optional<Boolean> listsAllGroups() {
            return Optional.of(true);
        }

        @Override
        public Map<ClientQuotaEntity, Map<String, Double>> quotas() {
            return Map.of();
        }

        @Override
        public Collection<Config> brokerSettings() {
            return List.of();
        }

        @Override
        public List<String> metricsSubscriptions() {
            return List.of();
        }

        @Override
        public Collection<AclBinding> acls() {
            return List.of();
        }

        @Override
        public void close() {}
    }
}
