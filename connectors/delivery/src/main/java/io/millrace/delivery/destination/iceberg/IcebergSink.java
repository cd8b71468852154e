package io.millrace.delivery.destination.iceberg;

import com.google.common.collect.RangeSet;
import com.google.common.util.concurrent.MoreExecutors;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.destination.Positions;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.destination.TableSink.Entry;
import io.millrace.delivery.destination.TableSink.Segment;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.format.RetryCommit;
import io.millrace.delivery.parquet.ParquetFile;
import io.millrace.delivery.sink.Stores;
import io.millrace.objectstore.ObjectStoreException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.iceberg.AppendFiles;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableProperties;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends records to an Iceberg table exactly once. It uploads the rows that lie after the table's positions, and commits the
 * files and the new positions on a version that still has those positions. After every commit, whatever its outcome, it loads
 * the table and starts over, so it never has to know whether a commit took effect. For the same reason it deletes no files of
 * a commit; {@link OrphanFiles} does that later.
 */
final class IcebergSink implements TableSink {

    private static final Logger LOG = LoggerFactory.getLogger(IcebergSink.class);
    /** A batch with more partitions takes several commits. */
    private static final int MAX_FILES = 500;

    private static final int MAX_CONFLICTS = 20;
    private static final int CONFLICT_PAUSE_MILLIS = 20;
    private static final Duration MAX_UPLOAD_AGE = Duration.ofHours(1);
    /** A younger position may belong to a new shard that this server does not know yet. */
    private static final Duration MIN_POSITION_AGE = Duration.ofDays(7);

    /**
     * Files that wait for their commit.
     *
     * @param base the version whose positions decided which rows they have
     * @param millis the time in their names
     * @param snapshots the IDs of the snapshots in which they have been offered to the catalog
     */
    private record Upload(
            TableMetadata base,
            long millis,
            List<DataFile> files,
            Map<String, ShardProgress> ends,
            Optional<String> errors,
            long acceptedRecords,
            long rejectedRecords,
            Set<Long> snapshots) {}

    private final TableDefinition definition;
    private final TableCatalog catalog;
    private final Context context;
    private final TableFiles files;
    private final TableSetup setup;
    private final PendingErrors errors;
    private final OrphanFiles orphans;
    private final RandomSource random;
    private final AtomicLong steps = new AtomicLong();
    private @Nullable TableLayout layout;
    private @Nullable Upload waiting;
    private long nextShardListMillis;

    IcebergSink(TableDefinition definition, TableCatalog catalog, boolean isManaged, Route route, Context context) {
        this.definition = definition;
        this.catalog = catalog;
        this.context = context;
        files = new TableFiles(context.places(), definition.deliveryId(), isManaged);
        setup = new TableSetup(definition, catalog, files);
        errors = new PendingErrors(files, route, context.places(), definition.deliveryId(), context.withoutErased());
        orphans = new OrphanFiles(files);
        random = context.environment().random("iceberg");
    }

    @Override
    public void create() {
        setup.createIfMissing();
        var unused = open();
        TableMetadata table = setup.load();
        String manifest = files.manifests().marked(new UUID(random.nextLong(), random.nextLong()) + "-m0.avro", now());
        for (String location : List.of(
                files.ownDataFolder(table) + newName(now()) + ParquetFile.EXTENSION,
                TableFiles.metadataFolder(table) + manifest)) {
            files.write(location, new ObjectBytes());
            files.discard(location);
        }
    }

    @Override
    public PayloadFormat open() {
        layout = setup.evolve();
        return layout.rows();
    }

    @Override
    public void append(List<Segment> segments) {
        int conflicts = 0;
        boolean isRetry = waiting != null;
        while (true) {
            TableMetadata base = load();
            Progress progress = progress(base);
            Upload upload = usableUpload(base);
            if (segments.stream().allMatch(it -> progress.delivered(it.last()).test(Position.of(it.last())))) {
                waiting = null;
                return;
            }
            segments.forEach(it ->
                    positions(base, it.required().stream().map(Mark::shard)).require(it.required()));
            requireLayout(base);
            if (upload == null || (isRetry && !isSafeFromCleaners(upload))) {
                waiting = upload(base, segments); // That takes time, so the table is loaded again.
            } else if (!commit(base, upload, Optional.empty())) {
                pauseAfterConflict(++conflicts);
            }
            isRetry = false;
        }
    }

    @Override
    public Positions positions(Set<Integer> shards) {
        return positions(setup.load(), shards.stream());
    }

    private Positions positions(TableMetadata table, Stream<Integer> shards) {
        Map<Integer, Mark> marks = new HashMap<>();
        Set<Integer> dropped = new HashSet<>();
        RangeSet<Integer> expired = progress(table).expiredShards();
        shards.forEach(number -> {
            ShardProgress shard = progress(table).of(new ShardId(number).toString());
            if (!shard.isEmpty()) {
                marks.put(number, new Mark(shard.last().sequence(), shard.last().subSequence()));
            } else if (expired.contains(number)) {
                dropped.add(number);
            }
        });
        return new Positions(table.uuid(), marks, dropped, retries(table));
    }

    private long retries(TableMetadata table) {
        return progress(table).lastRetry(table.uuid()).map(RetryCommit::number).orElse(0L);
    }

    /**
     * Catalogs and other engines delete the files that no snapshot names, once they are old. A commit would still succeed, without their rows.
     * An old file that exists is not safe either, because a cleaner may have chosen it already.
     */
    private boolean isSafeFromCleaners(Upload upload) {
        return now() - upload.millis() < MAX_UPLOAD_AGE.toMillis()
                && upload.files().stream().allMatch(file -> files.exists(file.location()))
                && upload.errors().stream().allMatch(name -> errors.isStaged(upload.base(), name));
    }

    /** Loads the table, and completes the last commit to it. */
    private TableMetadata load() {
        TableMetadata table = setup.load();
        Progress progress = progress(table);
        Runnable noteRetry = () -> progress.lastRetry(table.uuid()).ifPresent(context.noteRetry());
        progress.pendingErrors().ifPresent(name -> errors.publish(table, name, noteRetry));
        return table;
    }

    private Progress progress(TableMetadata table) {
        return new Progress(table.properties(), definition.deliveryId());
    }

    private TableLayout layout() {
        return Objects.requireNonNull(layout, "the table is not open");
    }

    private void requireLayout(TableMetadata table) {
        SchemaEvolution evolution = TableLayout.evolution(definition, table);
        if (!evolution.changes().isEmpty()
                || !layout().matches(new TableLayout(evolution, table, definition.conversions()))) {
            throw new TableException.Changed("its columns have changed, so the uncommitted records are read again");
        }
    }

    /** Returns the waiting upload if it may be committed on a version, and otherwise forgets it. */
    private @Nullable Upload usableUpload(TableMetadata table) {
        Upload upload = waiting;
        if (upload == null) {
            return null;
        }
        Progress progress = progress(table);
        boolean hasSamePositions =
                progress.agreesWith(progress(upload.base()), upload.ends().keySet());
        if (upload.snapshots().stream().anyMatch(id -> table.snapshot(id) != null)) {
            if (hasSamePositions) {
                throw new TableException("the catalog stored a commit without its table properties, so records would be"
                        + " repeated; use a catalog that stores them");
            }
            count(upload);
        }
        boolean isUsable = hasSamePositions
                && upload.millis() >= progress.oldestUpload()
                && table.uuid().equals(upload.base().uuid())
                && table.specsById().containsKey(upload.base().defaultSpecId());
        waiting = isUsable ? upload : null;
        return waiting;
    }

    private void count(Upload upload) {
        steps.incrementAndGet();
        upload.files().forEach(file -> context.series().object(file.fileSizeInBytes()));
        context.series().range(upload.acceptedRecords(), upload.rejectedRecords(), 0);
    }

    /** Uploads the records that a version does not have, as far as they fit into one commit. */
    private Upload upload(TableMetadata base, List<Segment> segments) {
        PartitionedRows rows = new PartitionedRows(base, layout().rows());
        Progress progress = progress(base);
        Map<String, ShardProgress> ends = new HashMap<>();
        for (Segment segment : segments) {
            // A server that has lost and regained a shard can have two segments of it.
            String shardId = segment.last().shardId();
            ShardProgress shard = Objects.requireNonNullElseGet(ends.get(shardId), () -> progress.of(shardId));
            Predicate<Position> delivered = progress.delivered(segment.last()).or(shard::contains);
            if (rows.partitionCount() < MAX_FILES && !delivered.test(Position.of(segment.last()))) {
                add(segment, delivered, shard, rows);
                ends.put(shardId, shard);
            }
        }
        return write(base, rows, ends, Optional.empty());
    }

    /** Adds whole records to the rows, and to the progress of their shard. */
    private static void add(Segment segment, Predicate<Position> delivered, ShardProgress shard, PartitionedRows rows) {
        Entry previous = null;
        for (Entry entry : segment.entries()) {
            if (previous == null || !entry.sharesRecordWith(previous)) {
                if (delivered.test(Position.of(entry))) {
                    continue;
                }
                if (rows.partitionCount() >= MAX_FILES) {
                    return;
                }
                shard.add(Position.of(entry), segment.restoredMillis());
            }
            rows.add(entry);
            previous = entry;
        }
        if (!shard.contains(Position.of(segment.last()))) {
            shard.add(Position.of(segment.last()), segment.restoredMillis());
        }
    }

    /** @param receipt present for a retry of errors, and then has the rejected records */
    private Upload write(
            TableMetadata base,
            PartitionedRows rows,
            Map<String, ShardProgress> ends,
            Optional<StoredReceipt> receipt) {
        orphans.register(base);
        long millis = fileTime(base);
        String name = newName(millis);
        List<DataFile> written =
                rows.write(files.ownDataFolder(base) + name, compression(base), (location, contents) -> {
                    files.write(location, contents);
                    steps.incrementAndGet();
                });
        List<Entry> rejected = rows.rejected();
        String fileName = name
                + (definition.delivery().getSpec().getTypedTables()
                        ? PendingErrors.SUFFIX
                        : PendingErrors.LEGACY_SUFFIX);
        Optional<String> staged = receipt.map(it -> errors.stage(base, fileName, it.key(), it.contents()))
                .or(() -> rejected.stream()
                        .findFirst()
                        .map(first -> errors.stage(
                                base, fileName, errors.newKey(definition.stream(), first, name), rejected)));
        long newlyRejected = receipt.isPresent() ? 0 : rejected.size();
        return new Upload(base, millis, written, ends, staged, rows.acceptedRecords(), newlyRejected, new HashSet<>());
    }

    /** Another server's clock may be ahead, and files that appear older than its limit could never be committed. */
    private long fileTime(TableMetadata base) {
        return Math.max(now(), progress(base).oldestUpload());
    }

    private String newName(long millis) {
        return TableFiles.timePrefix(millis) + new UUID(random.nextLong(), random.nextLong());
    }

    private Compression compression(TableMetadata table) {
        String codec = definition.options().hasCompression()
                ? definition.options().getCompression().name().replace("COMPRESSION_", "")
                : table.property(TableProperties.PARQUET_COMPRESSION, "");
        return switch (codec.toUpperCase(Locale.ROOT)) {
            case "NONE", "UNCOMPRESSED" -> Compression.NONE;
            case "GZIP" -> Compression.GZIP;
            case "SNAPPY" -> Compression.SNAPPY;
            default -> Compression.ZSTD;
        };
    }

    /** Always adds a snapshot, even without rows, because that makes the commit fail if the table has advanced. */
    private boolean commit(TableMetadata base, Upload upload, Optional<RetryCommit> retry) {
        Draft draft = new Draft(base, files, fileTime(base));
        // Iceberg's shared threads would let one slow store hold up the commits of all deliveries.
        ExecutorService thisThread = MoreExecutors.newDirectExecutorService();
        AppendFiles append =
                draft.table().newAppend().scanManifestsWith(thisThread).writeManifestsWith(thisThread, 1);
        upload.files().forEach(append::appendFile);
        append.set(SnapshotExpiry.WRITER, definition.deliveryId()).commit();
        upload.snapshots().add(draft.current().currentSnapshot().snapshotId());

        TableMetadata.Builder next = TableMetadata.buildFrom(draft.current());
        List<Long> expired = files.isManaged()
                ? SnapshotExpiry.excess(draft.current(), definition.deliveryId())
                : SnapshotExpiry.expired(draft.current(), definition.deliveryId(), now());
        if (!expired.isEmpty() && (!files.isManaged() || definition.catalog().isAmazon())) {
            next.removeSnapshots(expired);
        }
        Progress progress = progress(base);
        progress.advance(next, upload.ends(), now() - MAX_UPLOAD_AGE.toMillis(), upload.errors());
        retry.ifPresent(it -> progress.retried(next, it));
        forgetExpiredShards(progress, upload, next);
        return catalog.commit(base, next.build());
    }

    private void forgetExpiredShards(Progress progress, Upload upload, TableMetadata.Builder next) {
        if (now() < nextShardListMillis) {
            return;
        }
        nextShardListMillis = now() + MAX_UPLOAD_AGE.toMillis();
        long until = now() - MIN_POSITION_AGE.toMillis();
        Map<String, Position> expired = progress.positionsBefore(until);
        expired.keySet().removeAll(upload.ends().keySet());
        try {
            if (!expired.isEmpty()) {
                expired.keySet().removeAll(context.shardIds().get());
                expired.values().removeIf(it -> context.endsLater().test(new Mark(it.sequence(), it.subSequence())));
                progress.forget(next, expired, until);
            }
        } catch (MillraceException | ObjectStoreException e) {
            LOG.warn("The positions of expired shards stay in {} for now: {}", this, e.getMessage());
        }
    }

    private void pauseAfterConflict(int conflicts) {
        if (conflicts >= MAX_CONFLICTS) {
            throw new TableException("the catalog rejected " + conflicts + " commits as conflicting; if other writers"
                    + " commit that often, lengthen their interval");
        }
        try {
            context.calls().pause(Duration.ofMillis(random.nextInt(CONFLICT_PAUSE_MILLIS * conflicts)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new TableException("the server is stopping", e);
        }
    }

    /** The receipt is read after the table, so a concurrent redelivery makes this commit conflict. */
    @Override
    public ObjectBytes redeliver(String object, Supplier<Retry> read) {
        for (int conflicts = 1; ; conflicts++) {
            TableMetadata base = load();
            requireLayout(base);
            publishInheritedReceipts(base, object);
            errors.repeatEarlierRetries(base, object);
            Retry retry = read.get();
            PartitionedRows rows = new PartitionedRows(base, layout().rows());
            retry.entries().forEach(rows::add);
            ObjectBytes left = PendingErrors.lines(rows.rejected());
            if (rows.rejected().size() == retry.entries().size()) {
                return left;
            }
            Upload upload =
                    write(base, rows, Map.of(), Optional.of(retry.receipt().apply(left)));
            RetryCommit commit = new RetryCommit(
                    base.uuid(), retries(base) + 1, RetryCommit.describe(upload.acceptedRecords(), object, now()));
            if (commit(base, upload, Optional.of(commit))) {
                TableMetadata after = load();
                // The caller would delete the error file.
                if (upload.snapshots().stream().allMatch(id -> after.snapshot(id) == null)) {
                    throw new TableException("the catalog does not show the commit that it has accepted; run"
                            + " `millrace delivery retry-errors` again");
                }
                count(upload);
                return left;
            }
            pauseAfterConflict(conflicts);
        }
    }

    /** A deleted delivery of this name may have committed a retry of the same file, and not published its receipt. */
    private void publishInheritedReceipts(TableMetadata table, String errorFile) {
        for (String id : Progress.deliveryIds(table.properties())) {
            if (!id.equals(definition.deliveryId())) {
                new Progress(table.properties(), id)
                        .pendingErrors()
                        .ifPresent(name -> errors.ofDelivery(id).publishIfReceiptOf(table, name, errorFile));
            }
        }
    }

    @Override
    public Optional<Stores.Located> pendingFolder() {
        if (files.isManaged()) {
            return Optional.empty();
        }
        boolean isTyped = definition.delivery().getSpec().getTypedTables();
        return catalog.load()
                .map(table -> files.locate(isTyped ? files.ownDataFolder(table) : files.ownMetadataFolder(table)));
    }

    @Override
    public void deleteOrphans() {
        TableMetadata table = setup.load();
        orphans.delete(table, progress(table));
    }

    @Override
    public long steps() {
        return steps.get();
    }

    private long now() {
        return context.environment().time().wallMillis();
    }

    @Override
    public String toString() {
        return "table " + definition.options().getName();
    }
}
