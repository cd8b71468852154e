package io.millrace.mirror.kafka;

import io.millrace.client.MillraceClient;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.Acls;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.Parallel;
import io.millrace.mirror.UnmatchedKeys;
import io.millrace.mirror.migration.Finding;
import io.millrace.mirror.migration.Migration;
import io.millrace.mirror.migration.MigrationException;
import io.millrace.mirror.migration.Names;
import io.millrace.mirror.migration.Progress;
import io.millrace.mirror.schemas.SchemaCopy;
import io.millrace.mirror.schemas.SourceRegistry;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.CreateAclsRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;

/** Copies Kafka topics with their configs and their committed records at the same offsets, and groups, ACLs and quotas. */
public final class KafkaMigration implements Migration {
    private static final Duration IDLE_PAUSE = Duration.ofMillis(300);
    /** Where Confluent's registry and Karapace store their schemas. */
    private static final String SCHEMAS_TOPIC = "_schemas";

    private static final long RETENTION_CHECK_NANOS = Duration.ofMinutes(1).toNanos();

    private final KafkaSource source;
    private final Predicate<String> selected;
    private final Scope scope;
    private final ExecutorService importers;
    private final ClusterCalls calls;
    private final TimeSource time;
    private final Consumer<String> notices;
    private final TopicCopies copies;
    private final GroupOffsets groups;
    private final QuotaCopy quotas;

    /** What the copies lack, according to all attempts at the promotion, of which each may have promoted some. */
    private final Set<String> shortfalls = new LinkedHashSet<>();

    private List<String> schemaProblems = List.of();
    private List<String> skippedSubjects = List.of();
    private List<Finding> retention = List.of();
    private long retentionCheckedNanos;
    private Map<TopicPartition, Long> blocked = Map.of();
    private boolean verifiesAll = true;
    private boolean verifying;
    private String obstacle = "";

    /**
     * What is copied.
     *
     * @param topics selects topics by name
     * @param registry the schema registry, if its schemas are copied
     * @param skipSchemas whether a registry that Kafka is known to have may be left behind
     * @param keepDeleted selects the copies that are promoted although Kafka no longer has their topics
     * @param visibleGroupsOnly whether groups that Kafka hides from the user may be left behind
     * @param skipLargeRecords whether records that Millrace cannot store become gaps
     * @param compression the codec for topics whose configs name none
     */
    public record Scope(
            Predicate<String> topics,
            boolean acls,
            boolean quotas,
            Optional<SourceRegistry> registry,
            boolean skipSchemas,
            Predicate<String> keepDeleted,
            boolean visibleGroupsOnly,
            boolean skipLargeRecords,
            BatchCompression compression) {}

    /**
     * Connects to Kafka. Its clients find login classes through the thread's context class loader.
     *
     * @param properties the settings of Kafka's clients, such as those for TLS and SASL
     * @param importers works on partitions in parallel, and is shut down with the migration
     * @param notices receives sentences for the user, on any thread
     */
    public KafkaMigration(
            String address,
            Map<String, String> properties,
            Scope scope,
            MillraceClient client,
            ExecutorService importers,
            Consumer<String> notices) {
        this(
                translated(() -> new KafkaCluster(address, properties)),
                scope,
                ClusterCalls.of(client),
                client.environment().time(),
                importers,
                notices);
    }

    KafkaMigration(
            KafkaSource source,
            Scope scope,
            ClusterCalls calls,
            TimeSource time,
            ExecutorService importers,
            Consumer<String> notices) {
        this.source = source;
        this.calls = calls;
        this.time = time;
        this.scope = scope;
        this.importers = importers;
        this.notices = notices;
        selected = scope.topics();
        retentionCheckedNanos = time.monotonicNanos();
        groups = new GroupOffsets(source, calls, scope, importers);
        quotas = new QuotaCopy(source, calls, importers);
        PartitionCopy.Context context = new PartitionCopy.Context(
                scope.compression(), scope.skipLargeRecords(), UnmatchedKeys.room(), time, notices);
        try {
            copies = translated(() -> new TopicCopies(source, scope, calls, context, importers));
        } catch (RuntimeException e) {
            source.close();
            throw e;
        }
    }

    @Override
    public List<Finding> check() {
        Map<String, SourceTopic> topics;
        try {
            topics = source.topics(selected);
        } catch (MillraceException e) {
            throw new MigrationException(
                    e.getMessage() + " Check the address, and the TLS and SASL settings in --kafka-config.", e);
        }
        List<Finding> findings = new ArrayList<>(copies.check(topics));
        findings.add(
                0,
                topics.isEmpty() && copies.topics().isEmpty()
                        ? Finding.error("Kafka shows this user no matching topic.")
                        : Finding.note("Topics to copy: " + Names.all(topics.keySet()) + "."));
        Set<String> names = source.topicNames();
        List<String> others = names.stream().filter(selected.negate()).toList();
        if (!others.isEmpty()) {
            findings.add(1, Finding.note("Topics that are left out: " + Names.all(others) + "."));
        }
        findings.addAll(groups.check(topics::containsKey));
        findings.addAll(acls().findings());
        findings.addAll(scope.quotas() ? quotas.check() : List.of());
        findings.add(scope.registry().map(this::check).orElseGet(() -> checkWithoutRegistry(names)));
        contexts().map(Finding::warning).ifPresent(findings::add);
        findings.addAll(checkBrokers());
        findings.add(Finding.warning("Users are not copied. `millrace user import` copies SCRAM users."));
        return findings;
    }

    private List<Finding> checkBrokers() {
        List<Finding> findings = new ArrayList<>();
        try {
            source.brokerSettings().stream()
                    .flatMap(broker -> BrokerFindings.of(broker.entries()).stream())
                    .distinct()
                    .forEach(findings::add);
        } catch (MigrationException | MillraceException e) {
            findings.add(Finding.warning(
                    "The settings of Kafka's brokers were not checked for what Millrace lacks, such as Kerberos,"
                            + " delegation tokens and allow.everyone.if.no.acl.found. That needs DescribeConfigs on the cluster."
                            + (e.getCause() instanceof AuthorizationException ? "" : " " + e.getMessage())));
        }
        List<String> subscriptions = source.metricsSubscriptions();
        if (!subscriptions.isEmpty()) {
            findings.add(Finding.warning(
                    "Millrace does not collect the telemetry of clients, so these subscriptions are not copied: "
                            + Names.all(subscriptions) + ". Export those metrics from the applications."));
        }
        return findings;
    }

    /** The records are no evidence, because a big-endian number begins like a schema ID. */
    private Finding checkWithoutRegistry(Set<String> topics) {
        return topics.contains(SCHEMAS_TOPIC) && !scope.skipSchemas()
                ? Finding.error("Kafka has the topic " + SCHEMAS_TOPIC
                        + " of a schema registry, so records may carry schema IDs"
                        + " that mean nothing or another schema in Millrace. Add --registry URL to copy the schemas."
                        + " If these topics use none, or all their readers keep that registry, add --skip-schemas.")
                : Finding.note("Schemas are copied only with --registry URL.");
    }

    private Finding check(SourceRegistry registry) {
        try {
            return Finding.note(
                    "Subjects of the registry to copy: " + subjects(registry).size() + ".");
        } catch (MillraceException e) {
            return Finding.error(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the subjects of the default context. Other contexts have IDs of their own, which would collide. */
    private List<String> subjects(SourceRegistry registry) {
        Map<Boolean, List<String>> inContext =
                registry.subjects().stream().collect(Collectors.partitioningBy(subject -> subject.startsWith(":.")));
        skippedSubjects = inContext.getOrDefault(true, List.of());
        return inContext.getOrDefault(false, List.of());
    }

    private Optional<String> contexts() {
        return Optional.of(skippedSubjects)
                .filter(names -> !names.isEmpty())
                .map(names -> "Subjects in contexts are not copied, so their applications must keep the old registry: "
                        + Names.all(names) + ".");
    }

    private AclPlan acls() {
        return AclPlan.of(scope.acls() ? source.acls() : List.of(), selected);
    }

    /** ACLs are copied last, so that one that is revoked during the migration never arrives. */
    private List<Finding> copyAcls() {
        AclPlan plan = acls();
        plan.findings().stream()
                .filter(finding -> finding.kind() == Finding.Kind.ERROR)
                .findFirst()
                .ifPresent(error -> {
                    throw new MigrationException(error.text());
                });
        for (int from = 0; from < plan.acls().size(); from += Acls.MAX_PER_CALL) {
            calls.call(
                    AccessServiceGrpc.getCreateAclsMethod(),
                    CreateAclsRequest.newBuilder()
                            .addAllAcls(plan.acls()
                                    .subList(from, Math.min(plan.acls().size(), from + Acls.MAX_PER_CALL)))
                            .build());
        }
        return plan.findings().stream()
                .filter(finding -> finding.kind() == Finding.Kind.WARNING)
                .toList();
    }

    private void copySchemas() {
        schemaProblems = scope.registry()
                .map(registry -> new SchemaCopy(registry, calls).copy(subjects(registry)))
                .orElse(List.of());
    }

    @Override
    public void prepare(boolean verify) {
        verifiesAll = verify;
        copySchemas();
    }

    @Override
    public Progress copy() {
        return guarded(() -> {
            if (copies.isStale()) {
                copies.refresh();
            }
            Set<String> active = copies.readEnds();
            if (!verifying && behind().isEmpty()) {
                calls.pause(IDLE_PAUSE);
            }
            copies.copy();
            Map<TopicPartition, PartitionCopy> behind = behind();
            String remaining = behind.isEmpty()
                    ? ""
                    : behind.values().stream().mapToLong(PartitionCopy::behind).sum() + " offsets of "
                            + topicsOf(behind.keySet());
            return new Progress(copies.records(), copies.bytes(), remaining, obstacle, Names.some("topic", active));
        });
    }

    @Override
    public long verify() {
        long remaining = guarded(() -> copies.verify(verifiesAll));
        verifying = remaining > 0 && !copies.isStale();
        return remaining;
    }

    @Override
    public void synchronize(boolean last) {
        obstacle = guarded(() -> {
            copies.refresh();
            copies.save(last);
            if (last || time.monotonicNanos() - retentionCheckedNanos >= RETENTION_CHECK_NANOS) {
                checkRetention();
            }
            String ofGroups = groups.copy(copies, last);
            if (last) {
                (ofGroups.isEmpty()
                                ? groups.summary().stream().map(Finding::text).toList()
                                : List.of("The offsets of groups are not final, because " + ofGroups + "."))
                        .forEach(notices);
            }
            return openTransaction().orElse(ofGroups);
        });
    }

    private void checkRetention() {
        List<Finding> known = retention;
        retention = RetentionCheck.of(source, copies.running(), time.wallMillis());
        retention.stream()
                .filter(finding -> !known.contains(finding))
                .map(Finding::text)
                .forEach(notices);
        retentionCheckedNanos = time.monotonicNanos();
    }

    /** Names a transaction that has held up its partition since the previous call. */
    private Optional<String> openTransaction() {
        Map<TopicPartition, PartitionCopy> behind = behind();
        Map<TopicPartition, Long> before = blocked;
        blocked = source.stableOffsets(behind.keySet());
        return behind.entrySet().stream()
                .filter(entry -> Stream.of(before, blocked)
                        .allMatch(stable -> stable.getOrDefault(entry.getKey(), -1L)
                                == entry.getValue().end()))
                .findFirst()
                .map(entry -> source.transactions(entry.getKey()).stream()
                                .findFirst()
                                .map(id -> "transaction " + id)
                                .orElse("a transaction")
                        + " is open at offset " + entry.getValue().end() + " of " + entry.getValue());
    }

    @Override
    public List<String> problems() {
        return Stream.concat(copies.problems().stream(), schemaProblems.stream())
                .toList();
    }

    @Override
    public Optional<List<String>> promote() {
        return guarded(() -> {
            copySchemas();
            // The decision rests on what the cluster has now, and not on what this run remembers.
            copies.invalidate();
            copies.refresh();
            checkRetention();
            Finding.requireNoError(retention);
            obstacle = groups.copy(copies, true);
            if (!copies.readEnds().isEmpty()
                    || !behind().isEmpty()
                    || copies.verify(verifiesAll) > 0
                    || !obstacle.isEmpty()
                    || !problems().isEmpty()) {
                return Optional.empty();
            }
            List<Finding> findings = new ArrayList<>(copies.running().isEmpty() ? List.of() : groups.summary());
            List<TopicCopy> mirrors =
                    copies.topics().stream().filter(TopicCopy::isMirror).toList();
            if (!mirrors.isEmpty()) {
                findings.addAll(copyAcls());
                findings.addAll(scope.quotas() ? quotas.copy() : List.of());
            }
            shortfalls.addAll(shortfalls(findings));
            List<String> summary = summary(findings);
            try {
                Parallel.each(mirrors, importers, TopicCopy::promote);
                Parallel.each(copies.topics(), importers, TopicCopy::awaitWritable);
                requireNoLateRecords();
            } catch (RuntimeException e) {
                // A later run cannot tell what the streams that are promoted by now lack.
                shortfalls.forEach(notices);
                throw e;
            }
            return Optional.of(summary);
        });
    }

    /** Nothing can stop Kafka's producers, so the last step is to look for what they have written since. */
    private void requireNoLateRecords() {
        Map<TopicPartition, Long> promoted = new HashMap<>();
        copies.topics().forEach(topic -> promoted.putAll(topic.promotedEnds()));
        // Kafka may have added partitions since the copies last looked.
        Set<String> names =
                promoted.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet());
        for (SourceTopic topic : source.topics(names::contains).values()) {
            for (int partition = 0; partition < topic.partitions(); partition++) {
                promoted.putIfAbsent(new TopicPartition(topic.name(), partition), 0L);
            }
        }
        List<String> late = source.offsets(promoted.keySet(), OffsetSpec.latest()).entrySet().stream()
                .filter(end -> end.getValue() > promoted.getOrDefault(end.getKey(), 0L))
                .map(end -> end.getKey() + " from offset " + promoted.get(end.getKey()))
                .toList();
        if (!late.isEmpty()) {
            throw new MigrationException(
                    "The streams are promoted, but Kafka has later records that they lack: " + Names.all(late)
                            + ". Stop the producers that still use Kafka, and send those records to Millrace.");
        }
    }

    private List<String> shortfalls(List<Finding> findings) {
        List<String> lines = new ArrayList<>();
        for (TopicCopy topic : copies.topics()) {
            long skipped = topic.partitions().values().stream()
                    .mapToLong(PartitionCopy::skipped)
                    .sum();
            if (skipped > 0) {
                lines.add("Records of more than 11 MiB that topic " + topic.name() + " lacks: " + skipped + ".");
            }
            if (topic.isOrphan()) {
                lines.add(
                        "Stream " + topic.name()
                                + " was promoted as it was, without a verification or a retention limit. A new topic of that name is not copied.");
            } else if (topic.isMirror()) {
                lines.addAll(topic.droppedConfigs());
            }
        }
        contexts().ifPresent(lines::add);
        retention.forEach(finding -> lines.add(finding.text()));
        lines.addAll(texts(findings, Finding.Kind.WARNING));
        return lines;
    }

    /** Everything that the copy lacks precedes the verdict, and qualifies it. */
    private List<String> summary(List<Finding> findings) {
        List<String> lines = new ArrayList<>(shortfalls);
        Set<TopicPartition> partitions = copies.running().keySet();
        if (!partitions.isEmpty()) {
            lines.add(
                    verifiesAll
                            ? (lines.isEmpty() ? "Verified" : "Apart from that, verified")
                                    + " the first and end offsets, and the offset, key, value, headers and timestamp of the records in "
                                    + topicsOf(partitions) + "."
                            : "The first and end offsets are equal to Kafka's. The records were not compared.");
            lines.addAll(texts(findings, Finding.Kind.NOTE));
        }
        List<String> earlier = copies.topics().stream()
                .filter(topic -> !topic.isMirror())
                .map(TopicCopy::name)
                .toList();
        if (!earlier.isEmpty()) {
            lines.add("Topics that were promoted earlier: " + Names.all(earlier) + ".");
        }
        return lines;
    }

    private static List<String> texts(List<Finding> findings, Finding.Kind kind) {
        return findings.stream()
                .filter(finding -> finding.kind() == kind)
                .map(Finding::text)
                .toList();
    }

    @Override
    public void close() {
        importers.shutdownNow();
        copies.close();
        source.close();
    }

    private Map<TopicPartition, PartitionCopy> behind() {
        Map<TopicPartition, PartitionCopy> behind = new HashMap<>(copies.running());
        behind.values().removeIf(copy -> copy.behind() == 0);
        return behind;
    }

    private static String topicsOf(Set<TopicPartition> partitions) {
        return Names.some(
                "topic", partitions.stream().map(TopicPartition::topic).toList());
    }

    /** After a failure, the outcome of an import may be unknown. */
    private <T> T guarded(Supplier<T> work) {
        try {
            return translated(work);
        } catch (MillraceException e) {
            copies.invalidate();
            throw e;
        }
    }

    private static <T> T translated(Supplier<T> work) {
        try {
            return work.get();
        } catch (KafkaException e) {
            throw KafkaCluster.failure(e);
        }
    }
}
