package io.millrace.mirror.kinesis;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.EncryptionClient;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.kinesis.SourceCursor.Source;
import io.millrace.mirror.migration.Finding;
import io.millrace.mirror.migration.Migration;
import io.millrace.mirror.migration.MigrationException;
import io.millrace.mirror.migration.Names;
import io.millrace.mirror.migration.Progress;
import io.millrace.proto.api.v1.CopyFence;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.MirroredSettings;
import io.millrace.proto.api.v1.PromoteStreamRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Copies one Kinesis stream with its schemas and the checkpoints of its KCL applications, and promotes the copy. */
public final class KinesisMigration implements Migration {

    private static final Duration IDLE_PAUSE = Duration.ofMillis(100);
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    /** Until its promotion, the copy keeps records this much longer, in case the source's retention is raised during a pause. */
    private static final Duration EXTRA_RETENTION = Duration.ofDays(1);

    private final Settings settings;
    private final ClusterCalls calls;
    private final SourceStream original;
    private final Source source;
    private final MirrorStream stream;
    private final GlueSchemas schemas;
    private final ShardCopies copies;
    private List<LayoutShard> shards = List.of();
    private List<KclLeases> leases = List.of();
    private List<String> runningApplications;

    /** Adds items to a lease table in the cluster. */
    public interface LeaseStore {
        /**
         * Stores the items that the table lacks, unless the copy has been promoted, after which they would set the application back.
         *
         * @param items as {@code aws dynamodb scan} prints them
         */
        void store(String table, String items, CopyFence copy);
    }

    /**
     * What to migrate.
     *
     * @param bytesPerSecond the read rate for each shard
     * @param leaseTables the lease tables of the KCL applications that move with the stream
     * @param storeLeases stores the translated tables
     * @param keyId the master key of the copy; if it is empty, the copy of an encrypted stream gets the default key
     * @param acceptMissingRecords whether a copy is promoted although records may have expired before they were copied
     * @param skipDenies whether the stream is copied although its resource policy may deny reading it
     * @param notices receives sentences for the user
     */
    public record Settings(
            String stream,
            AwsCalls kinesis,
            AwsCalls dynamo,
            GlueSettings glue,
            double bytesPerSecond,
            List<String> leaseTables,
            LeaseStore storeLeases,
            String keyId,
            boolean acceptMissingRecords,
            boolean skipDenies,
            Consumer<String> notices) {}

    public KinesisMigration(Settings settings, ClusterCalls calls, TimeSource time) {
        this.settings = settings;
        this.calls = calls;
        original = new SourceStream(settings.kinesis(), settings.stream());
        source = new Source(
                settings.kinesis(), settings.stream(), settings.bytesPerSecond(), time, calls::pause, new HashMap<>());
        stream = new MirrorStream(settings.stream(), calls);
        schemas = new GlueSchemas(settings.glue(), calls, time, settings.notices());
        copies = new ShardCopies(source, stream, calls, schemas, settings.notices());
        runningApplications = settings.leaseTables();
    }

    @Override
    public List<Finding> check() {
        List<Finding> findings = new ArrayList<>();
        findings.add(Finding.note("The stream " + settings.stream() + " has "
                + original.listShards().size() + " shards, including closed ones."));
        findings.add(Finding.warning(
                "Sequence numbers change. Tags, the capacity mode, policies and registered consumers are not copied."));
        findings.add(Finding.warning(
                "Kinesis does not list the readers of a stream, so they were not checked. Firehose streams, Lambda functions,"
                        + " and KCL applications that --kcl-table does not name, stay with the source."));
        JsonNode summary = original.summary();
        if (!settings.skipDenies()) {
            original.denies(summary.path("StreamARN").asText())
                    .ifPresent(cause -> findings.add(Finding.error(cause + " Policies are not copied. Give this"
                            + " cluster's users the Denies that they need, and then add --skip-denies.")));
        }
        findings.add(schemas.check());
        String key = keyId(summary);
        if (!key.isEmpty()) {
            findings.add(Finding.note("A new copy is encrypted with this cluster's master key " + key
                    + ". Reading an encrypted source needs kms:Decrypt."));
        }
        for (KclLeases table : scanLeases()) {
            findings.add(Finding.note("The checkpoints of " + table.table() + " are translated at the promotion."));
            if (!table.checkpointsIn(calls).isEmpty()) {
                findings.add(Finding.warning(occupied(table)));
            }
        }
        return findings;
    }

    private static String occupied(KclLeases table) {
        return "This cluster already has a lease table " + table.table()
                + ", whose checkpoints could make the application skip records."
                + " If it is left from a rehearsal, remove it with DeleteTable at Millrace's endpoint before the promotion.";
    }

    private String keyId(JsonNode summary) {
        return settings.keyId().isEmpty()
                        && summary.path("EncryptionType").asText().equals("KMS")
                ? EncryptionClient.DEFAULT_KEY_ID
                : settings.keyId();
    }

    private static String origin(JsonNode summary) {
        return summary.path("StreamARN").asText() + "@"
                + summary.path("StreamCreationTimestamp").asLong();
    }

    @Override
    public Optional<List<String>> resumePromotion() {
        if (!stream.findPromoted(origin(original.summary()))) {
            return Optional.empty();
        }
        for (KclLeases table : scanLeases()) {
            if (table.checkpointsIn(calls).isEmpty()) {
                throw new MigrationException(
                        "The stream was promoted earlier without the checkpoints of " + table.table()
                                + ", which can no longer be translated. Start that application at TRIM_HORIZON or at a timestamp.");
            }
        }
        // Only --glue-registry makes this do anything.
        schemas.synchronize(true);
        if (!problems().isEmpty()) {
            throw new MigrationException("The stream was promoted earlier.\n" + String.join("\n", problems()));
        }
        List<String> summary = shortfalls(copies.withLaterRecords(original.listShards()).stream()
                .map(this::describeEnd)
                .collect(Collectors.toCollection(TreeSet::new)));
        summary.add("The stream was promoted earlier, and the source has no later records.");
        return Optional.of(summary);
    }

    @Override
    public void prepare(boolean verify) {
        copies.enableVerification(verify);
        follow();
    }

    /** Takes the next step toward the source's shards. */
    private void follow() {
        follow(EXTRA_RETENTION);
    }

    private void follow(Duration extraRetention) {
        JsonNode summary = original.summary();
        Duration retention =
                Duration.ofHours(summary.path("RetentionPeriodHours").asLong());
        copies.sourceKeeps(retention);
        shards = original.listShards();
        FollowSourceRequest.Builder request = FollowSourceRequest.newBuilder()
                .setLineage(Lineage.newBuilder().setOrigin(origin(summary)))
                .setSettings(MirroredSettings.newBuilder()
                        .setRetentionMillis(retention.plus(extraRetention).toMillis())
                        .setEncryptionKeyId(keyId(summary))
                        .setMaxRecordSizeKib(summary.path("MaxRecordSizeInKiB").asInt(1024)))
                .addAllShards(shards);
        for (LayoutShard shard : shards) {
            if (shard.getClosed() && copies.isComplete(shard.getNumber())) {
                copies.save(shard.getNumber());
                request.addCopiedShards(shard.getNumber());
            }
        }
        stream.follow(request);
        if (!keyId(summary).isEmpty() && !stream.isEncrypted()) {
            throw new MigrationException("The copy must be encrypted, but is not. Run 'millrace stream encrypt "
                    + settings.stream() + "', and then this command again.");
        }
        copies.refresh(shards);
    }

    @Override
    public Progress copy() {
        boolean read = false;
        boolean ended = false;
        List<String> active = new ArrayList<>();
        for (int number : copies.openShards()) {
            if (copies.cursor(number).isDue()) {
                read = true;
                long before = copies.records();
                copies.copyPage(number);
                if (copies.records() > before) {
                    active.add(SourceStream.id(number));
                }
                ended |= copies.cursor(number).hasEnded();
            }
        }
        if (ended) {
            follow();
        } else if (!read) {
            calls.pause(IDLE_PAUSE);
        }
        long behind = copies.shardsBehind(shards);
        return new Progress(
                copies.records(),
                copies.bytes(),
                behind == 0 ? "" : behind + (behind == 1 ? " shard" : " shards"),
                runningApplications.isEmpty()
                        ? ""
                        : Names.some("KCL application", runningApplications) + " may still be running at the source",
                Names.some("shard", active));
    }

    @Override
    public void synchronize(boolean last) {
        schemas.synchronize(last);
        copies.openShards().forEach(copies::save);
        follow();
        List<KclLeases> current = scanLeases();
        // A running worker renews its leases every few seconds.
        runningApplications = current.stream()
                .filter(table -> !leases.contains(table))
                .map(KclLeases::table)
                .toList();
        leases = current;
    }

    private List<KclLeases> scanLeases() {
        return settings.leaseTables().stream()
                .map(table -> KclLeases.scan(settings.dynamo(), table))
                .toList();
    }

    @Override
    public long verify() {
        ShardCopies.Verification step = copies.verify(shards);
        if (step.hasEndedAShard()) {
            follow();
        }
        return step.remaining();
    }

    @Override
    public List<String> problems() {
        return schemas.problems();
    }

    @Override
    public Optional<List<String>> promote() {
        schemas.synchronize(true);
        CheckpointTranslator translator = new CheckpointTranslator(source, shards, stream, copies, settings.notices());
        List<KclLeases> translated = leases.stream()
                .map(table -> table.translated(translator::translate))
                .toList();
        for (KclLeases table : translated) {
            if (!table.checkpoints()
                    .entrySet()
                    .containsAll(table.checkpointsIn(calls).entrySet())) {
                throw new MigrationException(occupied(table));
            }
        }
        copies.requireBeginnings(shards);
        long before = copies.records();
        for (int number : copies.openShards()) {
            if (!copies.cursor(number).hasEnded()) {
                copies.copyPage(number);
            }
        }
        follow();
        if (copies.records() != before
                || copies.shardsBehind(shards) > 0
                || verify() > 0
                || !problems().isEmpty()
                || !scanLeases().equals(leases)) {
            return Optional.empty();
        }
        if (!settings.acceptMissingRecords() && expiry().isPresent()) {
            throw new MigrationException(expiry().orElseThrow()
                    + " Nothing was promoted. To promote the copy as it is, add --accept-missing-records.");
        }
        translated.forEach(table -> settings.storeLeases().store(table.table(), table.export(), stream.fence()));
        follow(Duration.ZERO);
        List<String> summary = shortfalls(finishPromotion());
        summary.add(
                copies.verifies()
                        ? (summary.isEmpty() ? "Verified" : "Apart from that, verified")
                                + " the partition keys, data and order of the records."
                        : "The records were not compared.");
        return Optional.of(summary);
    }

    private Optional<String> expiry() {
        return Optional.of(copies.incomplete())
                .filter(ids -> !ids.isEmpty())
                .map(ids -> "Records of " + Names.some("shard", ids)
                        + " may have expired at the source before they were copied.");
    }

    /** Returns what the promoted copy may lack, and fails if it lacks the records of late producers. */
    private List<String> shortfalls(Set<String> late) {
        List<String> summary = new ArrayList<>();
        expiry().ifPresent(summary::add);
        summary.addAll(schemas.shortfalls());
        if (!late.isEmpty()) {
            summary.forEach(settings.notices());
            throw new MigrationException(
                    "The stream is promoted, but the source has later records that it lacks, or was"
                            + " resharded: " + Names.all(late)
                            + ". Stop the producers that still use the source, and send those records to Millrace.");
        }
        return summary;
    }

    private String describeEnd(int number) {
        return SourceStream.id(number) + " after record '" + copies.copied(number) + "'";
    }

    /**
     * Makes the copy writable, and returns the shards of the source that have changed since they were copied. It waits out transient
     * failures itself, because the other steps of a run fail once the copy is writable.
     */
    private Set<String> finishPromotion() {
        PromoteStreamRequest request = stream.promotion();
        Set<String> late = new TreeSet<>();
        for (boolean first = true; ; first = false) {
            try {
                stream.promote(request);
                copies.openShards().stream()
                        .filter(copies::hasChanged)
                        .forEach(number -> late.add(describeEnd(number)));
                return late;
            } catch (MillraceException e) {
                if (!ClusterCalls.isTransient(e) || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                if (first) {
                    settings.notices().accept("The promotion is stalled, and keeps trying: " + e.getMessage());
                }
                calls.pause(RETRY_PAUSE);
            }
        }
    }

    @Override
    public void close() {
        // The HTTP clients hold nothing that must be released.
    }
}
