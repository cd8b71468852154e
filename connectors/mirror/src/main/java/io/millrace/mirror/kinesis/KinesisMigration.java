package io.millrace.mirror.kinesis;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.millrace.client.EncryptionClient;
import io.millrace.client.MillraceClient;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKey;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.record.BlockEncoder;
import io.millrace.common.record.SequenceNumber;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.Imports;
import io.millrace.mirror.kinesis.SourceCursor.Source;
import io.millrace.mirror.kinesis.SourceCursor.SourceRecord;
import io.millrace.mirror.migration.Finding;
import io.millrace.mirror.migration.Migration;
import io.millrace.mirror.migration.MigrationException;
import io.millrace.mirror.migration.Names;
import io.millrace.mirror.migration.Progress;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.ImportedBlock;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.MirroredSettings;
import io.millrace.proto.api.v1.PromoteStreamRequest;
import io.millrace.proto.api.v1.StreamLayout;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Copies one Kinesis stream. Each record takes one offset, and each import stores the source's sequence number of its last
 * record, from which a later run continues and checkpoints are counted back.
 */
public final class KinesisMigration implements Migration {

    private static final String OWNER = "millrace migrate";
    private static final Duration IDLE_PAUSE = Duration.ofMillis(100);
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);
    private static final Duration EXPIRY_MARGIN = Duration.ofHours(1);

    /** Until its promotion, the copy keeps records this much longer, in case the source's retention is raised during a pause. */
    private static final Duration EXTRA_RETENTION = Duration.ofDays(1);

    private static final int MAX_BLOCK_RECORDS = 500;
    private static final int MAX_BLOCK_BYTES = 512 * 1024;

    private final Settings settings;
    private final MillraceClient client;
    private final ClusterCalls calls;
    private final Imports imports;
    private final Source source;
    private final Map<Integer, SourceCursor> cursors = new HashMap<>();
    private Map<Integer, ImportState> states = new TreeMap<>();
    private List<LayoutShard> shards = List.of();
    private StreamLayout layout = StreamLayout.getDefaultInstance();

    /** The copy that the cursors and comparisons describe, or 0 at first. Another stream of its name needs another run. */
    private long streamUid;

    private List<KclLeases> leases = List.of();
    private final Map<Integer, ShardComparison> comparisons = new HashMap<>();

    /** The shards that were polled since their last comparison. The two take turns, because they share the read rate. */
    private final Set<Integer> polled = new HashSet<>();

    /** By shard ID, the last record that this run has found expired before it had copied the next one. */
    private final Map<String, String> expired = new TreeMap<>();

    private List<String> runningApplications;
    private Duration retention = Duration.ZERO;
    private boolean verifies;
    private long records;
    private long bytes;

    /**
     * What to migrate.
     *
     * @param bytesPerSecond the read rate for each shard
     * @param leaseTables the lease tables of the KCL applications that move with the stream
     * @param storeLeases stores a table, given its name and its items as {@code aws dynamodb scan} prints them
     * @param keyId the master key of the copy; if it is empty, the copy of an encrypted stream gets the default key
     * @param notices receives sentences for the user
     */
    public record Settings(
            String stream,
            AwsService kinesis,
            AwsService dynamo,
            double bytesPerSecond,
            List<String> leaseTables,
            BiConsumer<String, String> storeLeases,
            String keyId,
            Consumer<String> notices) {}

    public KinesisMigration(Settings settings, MillraceClient client) {
        this.settings = settings;
        this.client = client;
        calls = ClusterCalls.of(client);
        imports = new Imports(calls);
        source = new Source(
                settings.kinesis(),
                settings.stream(),
                settings.bytesPerSecond(),
                client.environment().time(),
                calls::pause,
                new HashMap<>());
        runningApplications = settings.leaseTables();
    }

    @Override
    public List<Finding> check() {
        List<Finding> findings = new ArrayList<>();
        findings.add(Finding.note(
                "The stream " + settings.stream() + " has " + listShards().size() + " shards, including closed ones."));
        findings.add(Finding.warning(
                "Sequence numbers change. Tags, the capacity mode, policies and registered consumers are not copied."));
        findings.add(Finding.warning(
                "Kinesis does not list the readers of a stream, so they were not checked. Firehose streams, Lambda functions,"
                        + " and KCL applications that --kcl-table does not name, stay with the source."));
        String key = keyId(summary());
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

    private JsonNode summary() {
        return settings.kinesis()
                .call("DescribeStreamSummary", Map.of("StreamName", settings.stream()))
                .path("StreamDescriptionSummary");
    }

    private List<LayoutShard> listShards() {
        List<LayoutShard> listed = new ArrayList<>();
        Map<String, String> request = Map.of("StreamName", settings.stream());
        while (true) {
            JsonNode page = settings.kinesis().call("ListShards", request);
            page.path("Shards").forEach(shard -> listed.add(shard(shard)));
            if (!page.hasNonNull("NextToken")) {
                listed.sort(Comparator.comparingInt(LayoutShard::getNumber));
                return listed;
            }
            request = Map.of("NextToken", page.get("NextToken").asText());
        }
    }

    private static LayoutShard shard(JsonNode shard) {
        JsonNode range = shard.path("HashKeyRange");
        LayoutShard.Builder result = LayoutShard.newBuilder()
                .setNumber(number(shard.path("ShardId").asText()))
                .setStartingHashKey(ByteString.copyFrom(
                        HashKey.parse(range.path("StartingHashKey").asText()).toBytes()))
                .setEndingHashKey(ByteString.copyFrom(
                        HashKey.parse(range.path("EndingHashKey").asText()).toBytes()))
                .setClosed(shard.path("SequenceNumberRange").hasNonNull("EndingSequenceNumber"));
        for (String parent : List.of("ParentShardId", "AdjacentParentShardId")) {
            if (shard.hasNonNull(parent)) {
                result.addParents(number(shard.get(parent).asText()));
            }
        }
        return result.build();
    }

    private static int number(String shardId) {
        return Integer.parseInt(shardId.substring(shardId.indexOf('-') + 1));
    }

    private static String id(int number) {
        return new ShardId(number).toString();
    }

    @Override
    public void prepare(boolean verify) {
        verifies = verify;
        follow();
    }

    /** Takes the next step toward the source's shards. */
    private void follow() {
        follow(EXTRA_RETENTION);
    }

    private void follow(Duration extraRetention) {
        JsonNode summary = summary();
        retention = Duration.ofHours(summary.path("RetentionPeriodHours").asLong());
        shards = listShards();
        FollowSourceRequest.Builder request = FollowSourceRequest.newBuilder()
                .setStreamName(settings.stream())
                .setOwner(OWNER)
                .setLineage(Lineage.newBuilder()
                        .setOrigin(summary.path("StreamARN").asText() + "@"
                                + summary.path("StreamCreationTimestamp").asLong()))
                .setSettings(MirroredSettings.newBuilder()
                        .setRetentionMillis(retention.plus(extraRetention).toMillis())
                        .setEncryptionKeyId(keyId(summary))
                        .setMaxRecordSizeKib(summary.path("MaxRecordSizeInKiB").asInt(1024)))
                .addAllShards(shards);
        if (streamUid != 0) {
            request.setStreamUid(streamUid);
        }
        for (LayoutShard shard : shards) {
            SourceCursor cursor = cursors.get(shard.getNumber());
            // A closed shard cannot store how far it is verified, so it stays open until it is.
            if (shard.getClosed()
                    && (state(shard.getNumber()).getClosed()
                            || (cursor != null && cursor.hasEnded() && unverified(shard.getNumber()) == 0))) {
                save(shard.getNumber());
                request.addCopiedShards(shard.getNumber());
            }
        }
        layout = calls.call(MirrorStreamServiceGrpc.getFollowSourceMethod(), request.build());
        streamUid = streamUid == 0 ? layout.getStreamUid() : streamUid;
        awaitReady();
        if (!keyId(summary).isEmpty()
                && layout.getSettings().getEncryptionKeyId().isEmpty()) {
            throw new MigrationException("The copy must be encrypted, but is not. Run 'millrace stream encrypt "
                    + settings.stream() + "', and then this command again.");
        }
        Map<Integer, ImportState> stored = imports.describe(settings.stream(), streamUid);
        // Another run, or an import whose outcome was unknown, may have stored the records that a cursor reads next.
        stored.forEach((number, state) -> {
            if (state.getEndOffset() != state(number).getEndOffset()) {
                cursors.remove(number);
            }
        });
        states = stored;
        states.forEach((number, state) -> {
            if (!state.getClosed() && shards.stream().noneMatch(shard -> shard.getNumber() == number)) {
                throw new MigrationException("The shard " + id(number)
                        + " expired at the source before it was copied to its end. " + MirrorStreams.KEEP_THE_COPY);
            }
        });
    }

    private void awaitReady() {
        while (!layout.getReady()) {
            calls.pause(IDLE_PAUSE);
            layout = calls.call(
                    MirrorStreamServiceGrpc.getDescribeLayoutMethod(),
                    DescribeLayoutRequest.newBuilder()
                            .setStreamName(settings.stream())
                            .build());
        }
    }

    private ImportState state(int number) {
        return states.getOrDefault(number, ImportState.getDefaultInstance());
    }

    @Override
    public Progress copy() {
        boolean read = false;
        boolean ended = false;
        List<String> active = new ArrayList<>();
        for (int number : openShards()) {
            if (cursor(number).isDue()) {
                read = true;
                long before = records;
                copyPage(number);
                if (records > before) {
                    active.add(id(number));
                }
                ended |= cursor(number).hasEnded();
            }
        }
        if (ended) {
            follow();
        } else if (!read) {
            calls.pause(IDLE_PAUSE);
        }
        long behind = shardsBehind();
        return new Progress(
                records,
                bytes,
                behind == 0 ? "" : behind + (behind == 1 ? " shard" : " shards"),
                runningApplications.isEmpty()
                        ? ""
                        : Names.some("KCL application", runningApplications) + " may still be running at the source",
                Names.some("shard", active));
    }

    private List<Integer> openShards() {
        return states.values().stream()
                .filter(state -> !state.getClosed())
                .map(ImportState::getShardNumber)
                .toList();
    }

    private SourceCursor cursor(int number) {
        return cursors.computeIfAbsent(number, key -> new SourceCursor(source, id(number), copied(number)));
    }

    private String copied(int number) {
        return ShardMark.parse(state(number).getSourcePosition()).copied();
    }

    private LayoutShard copyOf(int number) {
        return layout.getShardsList().stream()
                .filter(shard -> shard.getNumber() == number)
                .findFirst()
                .orElseThrow();
    }

    private ShardComparison comparison(int number) {
        return comparisons.computeIfAbsent(
                number,
                key -> new ShardComparison(
                        source,
                        calls,
                        copyOf(number),
                        ShardMark.parse(state(number).getSourcePosition())));
    }

    private long unverified(int number) {
        return verifies && state(number).getEndOffset() > 0
                ? state(number).getEndOffset() - comparison(number).offset()
                : 0;
    }

    private String position(int number, String copied) {
        return comparison(number).mark(copied, isIncomplete(number)).format();
    }

    private boolean isIncomplete(int number) {
        return expired.containsKey(id(number))
                || ShardMark.parse(state(number).getSourcePosition()).incomplete();
    }

    /** Stores how far an open shard is verified, unless an import has done so. */
    private void save(int number) {
        ImportState state = state(number);
        if (!state.getClosed() && !position(number, copied(number)).equals(state.getSourcePosition())) {
            ImportBlocksRequest request = request(number, copied(number)).build();
            if (imports.append(request) == state.getEndOffset()) {
                states.put(
                        number,
                        state.toBuilder()
                                .setSourcePosition(request.getSourcePosition())
                                .build());
            }
        }
    }

    private ImportBlocksRequest.Builder request(int number, String copied) {
        return ImportBlocksRequest.newBuilder()
                .setStreamName(settings.stream())
                .setStreamUid(streamUid)
                .setShardNumber(number)
                .setFromOffset(state(number).getEndOffset())
                .setSourcePosition(position(number, copied));
    }

    private long shardsBehind() {
        return shards.stream()
                .filter(shard -> shard.getClosed()
                        ? !state(shard.getNumber()).getClosed()
                        : !states.containsKey(shard.getNumber())
                                || !cursor(shard.getNumber()).isCaughtUp()
                                || cursor(shard.getNumber()).hasEnded())
                .count();
    }

    private void copyPage(int number) {
        SourceCursor cursor = cursor(number);
        List<SourceRecord> page = cursor.next();
        polled.add(number);
        if (cursor.takeJump() && !copied(number).equals(expired.put(id(number), copied(number)))) {
            settings.notices()
                    .accept(
                            "The last copied record of " + id(number)
                                    + " has expired at the source, and later ones may have too. The copy continues with the oldest record that the source has.");
        }
        if (page.isEmpty()) {
            return;
        }
        if (!cursor.isCaughtUp() && page.get(page.size() - 1).arrivalMillis() < expiringMillis()) {
            cursor.recheck();
        }
        // Unless the import is confirmed, the next cursor starts from what the copy is known to have.
        cursors.remove(number);
        ImportBlocksRequest request = request(number, page);
        long end = imports.append(request);
        ImportState stored = imports.describe(settings.stream(), streamUid).getOrDefault(number, state(number));
        states.put(number, stored);
        if (end == stored.getEndOffset() && stored.getSourcePosition().equals(request.getSourcePosition())) {
            cursors.put(number, cursor);
            records += page.size();
            bytes += request.getSerializedSize();
        }
    }

    /** A block has one arrival time, so each new time begins a block. */
    private ImportBlocksRequest request(int number, List<SourceRecord> page) {
        long from = state(number).getEndOffset();
        ImportBlocksRequest.Builder request =
                request(number, page.get(page.size() - 1).sequenceNumber());
        int next = 0;
        while (next < page.size()) {
            long arrival = page.get(next).arrivalMillis();
            ImportedBlock.Builder imported =
                    ImportedBlock.newBuilder().setBaseOffset(from + next).setArrivalMillis(arrival);
            BlockEncoder block = new BlockEncoder(1024);
            do {
                SourceRecord added = page.get(next++);
                block.add(added.partitionKey().getBytes(StandardCharsets.UTF_8), null, added.data());
            } while (next < page.size()
                    && page.get(next).arrivalMillis() == arrival
                    && block.count() < MAX_BLOCK_RECORDS
                    && block.size() + page.get(next).base64().length() < MAX_BLOCK_BYTES);
            request.addBlocks(imported.setBlock(ByteString.copyFrom(block.encode(arrival))));
        }
        return request.build();
    }

    @Override
    public void synchronize(boolean last) {
        openShards().forEach(this::save);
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

    /** Returns the arrival time before which records may expire while they are read. */
    private long expiringMillis() {
        return source.time().wallMillis() - retention.toMillis() + EXPIRY_MARGIN.toMillis();
    }

    @Override
    public long verify() {
        long expiring = expiringMillis();
        long remaining = 0;
        boolean ended = false;
        for (LayoutShard shard : shards) {
            int number = shard.getNumber();
            if (unverified(number) > 0
                    && comparison(number).isDue()
                    && (state(number).getClosed()
                            || cursor(number).hasEnded()
                            || (cursor(number).isCaughtUp() && polled.remove(number)))) {
                comparison(number).step(state(number), expiring);
                ended |= shard.getClosed() && unverified(number) == 0;
            }
            remaining += unverified(number);
        }
        if (ended) {
            follow();
        }
        return remaining;
    }

    @Override
    public List<String> problems() {
        return List.of();
    }

    @Override
    public Optional<List<String>> promote() {
        List<KclLeases> translated =
                leases.stream().map(table -> table.translated(this::translate)).toList();
        for (KclLeases table : translated) {
            if (!table.checkpoints()
                    .entrySet()
                    .containsAll(table.checkpointsIn(calls).entrySet())) {
                throw new MigrationException(occupied(table));
            }
        }
        shards.stream()
                .map(LayoutShard::getNumber)
                .filter(states::containsKey)
                .forEach(number -> comparison(number).requireBeginning(state(number)));
        long before = records;
        for (int number : openShards()) {
            if (!cursor(number).hasEnded()) {
                copyPage(number);
            }
        }
        follow();
        if (records != before
                || shardsBehind() > 0
                || verify() > 0
                || !scanLeases().equals(leases)) {
            return Optional.empty();
        }
        translated.forEach(table -> settings.storeLeases().accept(table.table(), table.export()));
        follow(Duration.ZERO);
        Set<String> late = finishPromotion();
        List<String> summary = new ArrayList<>();
        List<String> incomplete = states.keySet().stream()
                .filter(this::isIncomplete)
                .map(KinesisMigration::id)
                .toList();
        if (!incomplete.isEmpty()) {
            summary.add("Records of " + Names.some("shard", incomplete)
                    + " may have expired at the source before they were copied.");
        }
        if (!late.isEmpty()) {
            summary.forEach(settings.notices());
            throw new MigrationException(
                    "The stream is promoted, but the source has later records that it lacks, or was"
                            + " resharded: " + Names.all(late)
                            + ". Stop the producers that still use the source, and send those records to Millrace.");
        }
        summary.add(
                verifies
                        ? (summary.isEmpty() ? "Verified" : "Apart from that, verified")
                                + " the partition keys, data and order of the records."
                        : "The records were not compared.");
        return Optional.of(summary);
    }

    /**
     * Makes the copy writable, and returns the shards of the source that have changed since they were copied. It waits out transient
     * failures itself, because the other steps of a run fail once the copy is writable.
     */
    private Set<String> finishPromotion() {
        PromoteStreamRequest request = PromoteStreamRequest.newBuilder()
                .setStreamName(settings.stream())
                .setStreamUid(streamUid)
                .setOwner(OWNER)
                .setPromotions(layout.getLineage().getPromotions())
                .build();
        Set<String> late = new TreeSet<>();
        for (boolean first = true; ; first = false) {
            try {
                var unused = calls.call(MirrorStreamServiceGrpc.getPromoteStreamMethod(), request);
                layout = StreamLayout.getDefaultInstance();
                awaitReady();
                openShards().stream()
                        .filter(this::hasChanged)
                        .forEach(number -> late.add(id(number) + " after record '" + copied(number) + "'"));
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

    private boolean hasChanged(int number) {
        SourceCursor cursor = cursor(number);
        while (!cursor.hasEnded() && cursor.next().isEmpty()) {
            if (cursor.isCaughtUp()) {
                return cursor.hasEnded();
            }
        }
        return true;
    }

    /**
     * Counts the source's records between a checkpoint and the end of the copy. An application whose checkpoint has expired thus
     * continues with the oldest record of the source, as it would there.
     */
    private String translate(String shardId, String checkpoint) {
        int number = number(shardId);
        if (shards.stream().noneMatch(shard -> shard.getNumber() == number)) {
            if (shards.stream().noneMatch(shard -> shard.getNumber() > number)) {
                throw foreign(shardId, checkpoint);
            }
            return "SHARD_END";
        }
        String last = copied(number);
        long offset = state(number).getEndOffset() - 1;
        SourceCursor cursor = new SourceCursor(source, shardId, checkpoint);
        for (String position = checkpoint; SourceCursor.isAfter(last, position) && !cursor.isCaughtUp(); ) {
            for (SourceRecord later : cursor.next()) {
                position = later.sequenceNumber();
                offset -= SourceCursor.isAfter(position, last) ? 0 : 1;
            }
        }
        if (cursor.takeJump() || SourceCursor.isAfter(checkpoint, last)) {
            if (SourceCursor.oldest(source, shardId)
                    .filter(oldest -> !SourceCursor.isAfter(oldest.sequenceNumber(), checkpoint))
                    .isPresent()) {
                throw foreign(shardId, checkpoint);
            }
            settings.notices()
                    .accept("The record of the checkpoint " + checkpoint + " of " + shardId
                            + " has expired, so its application continues with the next record that the source has.");
        }
        return offset < 0
                ? "TRIM_HORIZON"
                : new SequenceNumber(copyOf(number).getEpochSeconds(), number, offset).toString();
    }

    private static MigrationException foreign(String shardId, String checkpoint) {
        return new MigrationException("The checkpoint " + checkpoint + " of " + shardId
                + " is not in the copy. Stop the application, check that it reads this stream, and try again.");
    }

    @Override
    public void close() {
        // The HTTP clients hold nothing that must be released.
    }
}
