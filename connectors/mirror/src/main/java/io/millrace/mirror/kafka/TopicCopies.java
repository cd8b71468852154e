package io.millrace.mirror.kafka;

import io.millrace.common.error.MillraceException;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.Parallel;
import io.millrace.mirror.migration.Finding;
import io.millrace.mirror.migration.MigrationException;
import io.millrace.proto.api.v1.StreamOrigins;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;

/**
 * Copies and verifies the records of all selected topics. A topic or partition that cannot continue gets a problem, and the others
 * go on. One thread, which spreads its calls over an executor.
 */
final class TopicCopies implements AutoCloseable {
    private static final long STEP_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long SAVE_ALL_NANOS = Duration.ofMinutes(1).toNanos();
    private static final long SAVE_OFFSETS = 100;

    private final KafkaSource source;
    private final KafkaMigration.Scope scope;
    private final ClusterCalls calls;
    private final PartitionCopy.Context context;
    private final Executor executor;
    private final PartitionReader copyReader;
    private final PartitionReader verifyReader;
    private final Map<String, TopicCopy> topics = new TreeMap<>();
    private final Map<TopicPartition, PartitionCopy> running = new ConcurrentHashMap<>();
    private final Map<String, String> topicProblems = new ConcurrentHashMap<>();
    private final Map<PartitionCopy, String> stopped = new ConcurrentHashMap<>();

    /** A first failure may come from a change in Kafka that is not known yet, so it counts only if it outlasts a refresh. */
    private final Map<PartitionCopy, String> suspected = new ConcurrentHashMap<>();

    private final Set<TopicPartition> transactional = new HashSet<>();
    private final Set<String> warned = new HashSet<>();
    private final AtomicLong records = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private volatile boolean stale = true;
    private boolean endsAreValidated;
    private long savedAllNanos;

    TopicCopies(
            KafkaSource source,
            KafkaMigration.Scope scope,
            ClusterCalls calls,
            PartitionCopy.Context context,
            Executor executor) {
        this.source = source;
        this.scope = scope;
        this.calls = calls;
        this.context = context;
        this.executor = executor;
        savedAllNanos = context.time().monotonicNanos();
        copyReader = source.reader();
        verifyReader = source.reader();
    }

    Collection<TopicCopy> topics() {
        return topics.values();
    }

    /** Returns the partitions that have no problem. */
    Map<TopicPartition, PartitionCopy> running() {
        return running;
    }

    long records() {
        return records.get();
    }

    long bytes() {
        return bytes.get();
    }

    /** Returns whether the next step must read the streams again, so that nothing can be concluded from this one. */
    boolean isStale() {
        return stale;
    }

    void invalidate() {
        stale = true;
    }

    List<String> problems() {
        Stream<String> orphans = topics().stream()
                .filter(topic -> topic.isOrphan()
                        && !topicProblems.containsKey(topic.name())
                        && !scope.keepDeleted().test(topic.name()))
                .map(TopicCopy::orphaned);
        return Stream.of(topicProblems.values().stream(), stopped.values().stream(), orphans)
                .flatMap(texts -> texts)
                .distinct()
                .sorted()
                .toList();
    }

    /** Finds the streams of earlier runs and those that are in the way. It changes nothing in the cluster. */
    List<Finding> check(Map<String, SourceTopic> originals) {
        List<Finding> findings = new ArrayList<>();
        originals
                .values()
                .forEach(topic -> topic.warnings().stream()
                        .filter(warned::add)
                        .map(Finding::warning)
                        .forEach(findings::add));
        List<TopicCopy> streams = calls.streams(scope.topics()).stream()
                .map(name -> new TopicCopy(name, calls, context))
                .toList();
        Parallel.each(streams, executor, TopicCopy::load);
        for (TopicCopy stream : streams) {
            SourceTopic original = originals.get(stream.name());
            boolean related = original != null && original.isSourceOf(stream.layout());
            if (stream.isMirror()) {
                topics.put(stream.name(), stream);
                if (!related && !scope.keepDeleted().test(stream.name())) {
                    findings.add(Finding.warning(stream.orphaned()));
                }
            } else if (original != null && !related) {
                findings.add(Finding.error(stream.conflict()));
            }
        }
        return findings;
    }

    /** Follows Kafka's topics, configs and first offsets. It reads the shards of changed topics only, unless it is stale. */
    void refresh() {
        boolean all = stale;
        stale = false;
        endsAreValidated = false;
        Map<String, SourceTopic> originals = source.topics(scope.topics());
        originals.forEach((name, topic) -> {
            topics.computeIfAbsent(name, any -> new TopicCopy(name, calls, context));
            topic.warnings().stream().filter(warned::add).forEach(context.notices());
        });
        topicProblems.clear();
        AclPlan acls = AclPlan.of(scope.acls() ? source.acls() : List.of(), scope.topics());
        Parallel.each(
                topics(),
                executor,
                topic -> follow(topic, originals.get(topic.name()), acls.denies(topic.name()), all));
        topics().removeIf(topic -> !originals.containsKey(topic.name()) && !topic.isMirror());
        running.clear();
        topics().forEach(topic -> running.putAll(topic.partitions()));
        Set<PartitionCopy> existing = Set.copyOf(running.values());
        stopped.keySet().retainAll(existing);
        suspected.keySet().retainAll(existing);
        running.values().removeIf(stopped::containsKey);
        Map<TopicPartition, Long> firsts = source.offsets(running.keySet(), OffsetSpec.earliest());
        if (firsts.size() < running.size()) {
            stale = true;
        }
        firsts.entrySet()
                .removeIf(first -> first.getValue()
                        == Objects.requireNonNull(running.get(first.getKey())).first());
        each(ofSameTopics(firsts), PartitionCopy::followFirst);
    }

    private void follow(TopicCopy topic, @Nullable SourceTopic original, StreamOrigins denies, boolean reload) {
        try {
            if (original == null) {
                topic.detach();
                topic.load();
            } else if (reload || !topic.follows(original, denies)) {
                topic.follow(original, denies);
            } else if (topic.isMirror()) {
                // Another command may have promoted it, and its groups must then be left alone.
                topic.load();
            }
        } catch (MigrationException | MillraceException e) {
            if (e instanceof MillraceException failure && ClusterCalls.isTransient(failure)) {
                throw e;
            }
            topic.detach();
            topicProblems.put(topic.name(), "Topic " + topic.name() + " cannot be copied: " + e.getMessage());
        }
    }

    /** Reads Kafka's end offsets, and returns the topics that have got records since the last call. */
    Set<String> readEnds() {
        long now = context.time().wallMillis();
        Map<TopicPartition, Long> ends = source.offsets(running.keySet(), OffsetSpec.latest());
        if (ends.size() < running.size()) {
            stale = true;
        }
        Set<String> active = new HashSet<>();
        ends.forEach((partition, end) -> attempt(partition, copy -> {
            if (copy.followEnd(end, now)) {
                active.add(partition.topic());
            }
        }));
        return active;
    }

    /** Copies toward the ends that were read last. */
    void copy() {
        long began = context.time().monotonicNanos();
        while (continues(began) && running.values().stream().anyMatch(copy -> copy.behind() > 0)) {
            Map<TopicPartition, Fetched> fetched = ofSameTopics(read(copyReader::read, ends()));
            fetched.forEach((partition, more) ->
                    attempt(partition, copy -> copy.noteCompaction(more, () -> isTransactional(partition))));
            each(fetched, (copy, more) -> {
                bytes.addAndGet(copy.append(more));
                records.addAndGet(more.entries().size());
            });
        }
    }

    private boolean isTransactional(TopicPartition partition) {
        if (!transactional.contains(partition) && source.mayHaveTransactions(partition)) {
            transactional.add(partition);
        }
        return transactional.contains(partition);
    }

    private Map<TopicPartition, OffsetAndMetadata> ends() {
        Map<TopicPartition, OffsetAndMetadata> ends = new HashMap<>();
        running.forEach((partition, copy) -> ends.put(partition, copy.copyFrom()));
        return ends;
    }

    /** A partition that has lost records and got as many others seems to have nothing to read, so no read would reveal that. */
    private void validateEnds() {
        var unused = read(
                ends -> {
                    copyReader.validate(ends);
                    return Map.of();
                },
                ends());
        endsAreValidated = true;
    }

    /** Verifies for a moment, and returns the number of offsets that remain. */
    long verify(boolean all) {
        if (!stale && !endsAreValidated) {
            validateEnds();
        }
        long began = context.time().monotonicNanos();
        while (continues(began)) {
            Map<TopicPartition, OffsetAndMetadata> from = new HashMap<>();
            running.forEach((partition, copy) -> copy.verifyFrom(all).ifPresent(start -> from.put(partition, start)));
            if (from.isEmpty()) {
                running.keySet().forEach(partition -> attempt(partition, PartitionCopy::conclude));
                break;
            }
            each(read(verifyReader::read, from), PartitionCopy::verify);
        }
        return Math.max(
                stale ? 1 : 0,
                running.values().stream()
                        .mapToLong(copy -> copy.unverified(all))
                        .sum());
    }

    /** Stores the progress of the verification. Small steps wait for a while, because the next import stores them anyway. */
    void save(boolean last) {
        long now = context.time().monotonicNanos();
        boolean all = last || now - savedAllNanos >= SAVE_ALL_NANOS;
        savedAllNanos = all ? now : savedAllNanos;
        Parallel.each(
                running.entrySet().stream()
                        .filter(entry -> entry.getValue().hasUnsavedProgress(all ? 1 : SAVE_OFFSETS))
                        .toList(),
                executor,
                entry -> attempt(entry.getKey(), PartitionCopy::save));
    }

    private boolean continues(long beganNanos) {
        return !stale && context.time().monotonicNanos() - beganNanos < STEP_NANOS;
    }

    private Map<TopicPartition, Fetched> read(
            Function<Map<TopicPartition, OffsetAndMetadata>, Map<TopicPartition, Fetched>> reader,
            Map<TopicPartition, OffsetAndMetadata> from) {
        try {
            return reader.apply(from);
        } catch (LogTruncationException e) {
            e.partitions()
                    .forEach(partition -> attempt(partition, copy -> {
                        throw copy.truncated();
                    }));
        } catch (OffsetOutOfRangeException e) {
            stale = true;
        } catch (TopicAuthorizationException e) {
            from.keySet().stream()
                    .filter(partition -> e.unauthorizedTopics().contains(partition.topic()))
                    .forEach(partition -> attempt(partition, copy -> {
                        throw new MigrationException(
                                "Topic " + partition.topic() + " cannot be copied. Allow Read on it in Kafka.", e);
                    }));
        }
        return Map.of();
    }

    /** Kafka's clients address topics by name. What they have read from a topic that was created again must not change the copy. */
    <T> Map<TopicPartition, T> ofSameTopics(Map<TopicPartition, T> read) {
        Map<String, TopicDescription> now = source.describe(
                read.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet()));
        Map<TopicPartition, T> same = new HashMap<>(read);
        same.keySet().removeIf(partition -> {
            TopicDescription topic = now.get(partition.topic());
            return topic == null
                    || !SourceTopic.origin(topic)
                            .equals(Objects.requireNonNull(topics.get(topic.name()))
                                    .layout()
                                    .getLineage()
                                    .getOrigin());
        });
        if (same.size() < read.size()) {
            stale = true;
        }
        return same;
    }

    private <T> void each(Map<TopicPartition, T> inputs, BiConsumer<PartitionCopy, T> step) {
        Parallel.each(
                inputs.entrySet(),
                executor,
                input -> attempt(input.getKey(), copy -> step.accept(copy, input.getValue())));
    }

    private void attempt(TopicPartition partition, Consumer<PartitionCopy> step) {
        PartitionCopy copy = running.get(partition);
        if (copy == null) {
            return;
        }
        try {
            step.accept(copy);
        } catch (MigrationException e) {
            String problem = String.valueOf(e.getMessage());
            running.remove(partition);
            if (problem.equals(suspected.put(copy, problem))) {
                stopped.put(copy, problem);
                copy.release();
            } else {
                stale = true;
            }
        }
    }

    @Override
    public void close() {
        copyReader.close();
        verifyReader.close();
    }
}
