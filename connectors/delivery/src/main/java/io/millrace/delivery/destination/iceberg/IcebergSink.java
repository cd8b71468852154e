package io.millrace.delivery.destination.iceberg;

import com.google.common.collect.RangeSet;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.destination.Positions;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.destination.TableSink.Entry;
import io.millrace.delivery.destination.TableSink.MergeMemory;
import io.millrace.delivery.destination.TableSink.Segment;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.format.RetryCommit;
import io.millrace.delivery.parquet.ParquetFile;
import io.millrace.delivery.sink.Stores;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.proto.api.v1.TableReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.TableMetadata;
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
    /** A younger position may belong to a new shard that this server does not know yet. */
    private static final Duration MIN_POSITION_AGE = Duration.ofDays(7);

    /**
     * Files that wait for their commit.
     *
     * @param base the version whose positions decided which rows they have
     * @param millis the time in their names
     * @param upsert present if they replace rows
     * @param snapshots the IDs of the snapshots in which they have been offered to the catalog
     */
    private record Upload(
            TableMetadata base,
            long millis,
            List<DataFile> files,
            Map<String, ShardProgress> ends,
            Optional<Upsert> upsert,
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
    private final Commits commits;
    private final TableHealth health;
    private final Compaction compaction;
    private final AtomicLong steps = new AtomicLong();
    private @Nullable TableLayout layout;
    private @Nullable Upload waiting;
    private long nextShardListMillis;

    /** The most records of the current batch whose unchanged values may fit into one commit. */
    private int maxRecords;

    IcebergSink(TableDefinition definition, TableCatalog catalog, boolean isManaged, Route route, Context context) {
        this.definition = definition;
        this.catalog = catalog;
        this.context = context;
        files = new TableFiles(context.places(), definition.deliveryId(), isManaged);
        setup = new TableSetup(definition, catalog, files);
        errors = new PendingErrors(files, route, context.places(), definition.deliveryId(), context.withoutErased());
        orphans = new OrphanFiles(files);
        random = context.environment().random("iceberg");
        commits = new Commits(definition, files, context, random);
        health = new TableHealth(toString(), isKeyed(), route.freshness());
        compaction = new Compaction(catalog, files, commits, health);
    }

    @Override
    public boolean isKeyed() {
        return definition.key().isPresent();
    }

    @Override
    public void create() {
        setup.createIfMissing();
        var unused = open();
        TableMetadata table = setup.load();
        String manifest = files.manifests().marked(new UUID(random.nextLong(), random.nextLong()) + "-m0.avro", now());
        for (String location : List.of(
                commits.newPrefix(table, now()) + ParquetFile.EXTENSION, TableFiles.metadataFolder(table) + manifest)) {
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
        maxRecords = Integer.MAX_VALUE;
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
                commits.pauseAfterConflict(++conflicts);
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
        return now() - upload.millis() < Commits.MAX_UPLOAD_AGE.toMillis()
                && upload.files().stream().allMatch(file -> files.exists(file.location()))
                && upload.errors().stream().allMatch(name -> errors.isStaged(upload.base(), name));
    }

    /** Loads the table, and completes the last commit to it. */
    private TableMetadata load() {
        TableMetadata table = setup.load();
        health.saw(table);
        Progress progress = progress(table);
        Runnable noteRetry = () -> progress.lastRetry(table.uuid()).ifPresent(context.noteRetry());
        progress.pendingErrors().ifPresent(name -> errors.publish(table, name, noteRetry));
        return table;
    }

    private Progress progress(TableMetadata table) {
        return commits.progress(table);
    }

    private TableLayout layout() {
        return Objects.requireNonNull(layout, "the table is not open");
    }

    private void requireLayout(TableMetadata table) {
        SchemaEvolution evolution = TableLayout.evolution(definition, table);
        if (!evolution.changes().isEmpty() || !layout().matches(new TableLayout(evolution, table, definition))) {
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
        while (true) {
            Selection selection = new Selection(base, progress(base), layout().rows(), segments, maxRecords);
            long accepted = selection.rows().acceptedRecords();
            Optional<TableKey> key = layout().key();
            if (key.isEmpty() || selection.accepted().isEmpty()) {
                return write(base, selection.rows(), accepted, selection.ends(), Optional.empty(), Optional.empty());
            }
            long start = context.environment().time().monotonicNanos();
            Upsert upsert = new Upsert(key.get(), layout().rows(), selection.accepted(), files, steps::incrementAndGet);
            Optional<List<Entry>> last =
                    upsert.rows(base, selection.records() == 1 ? Long.MAX_VALUE : Upsert.MAX_KEPT_BYTES);
            health.lookedUp(Duration.ofNanos(context.environment().time().monotonicNanos() - start));
            if (last.isPresent()) {
                PartitionedRows rows = new PartitionedRows(base, layout().rows());
                last.get().forEach(rows::add);
                accepted -= rows.rejected().size();
                selection.rows().rejected().forEach(rows::add);
                return write(base, rows, accepted, selection.ends(), Optional.of(upsert), Optional.empty());
            }
            maxRecords = selection.records() / 2;
        }
    }

    /** @param receipt present for a retry of errors, and then has the rejected records */
    private Upload write(
            TableMetadata base,
            PartitionedRows rows,
            long acceptedRecords,
            Map<String, ShardProgress> ends,
            Optional<Upsert> upsert,
            Optional<StoredReceipt> receipt) {
        orphans.register(base);
        long millis = commits.fileTime(base);
        String name = commits.newName(millis);
        List<DataFile> written =
                rows.write(files.ownDataFolder(base) + name, commits.compression(base), (location, contents) -> {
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
        return new Upload(base, millis, written, ends, upsert, staged, acceptedRecords, newlyRejected, new HashSet<>());
    }

    /** Returns false after a conflict. */
    private boolean commit(TableMetadata base, Upload upload, Optional<RetryCommit> retry) {
        Optional<FileChanges> changes = upload.upsert()
                .map(it -> it.changes(base, upload.files(), commits.newPrefix(base, commits.fileTime(base))))
                .orElseGet(() -> Optional.of(FileChanges.appending(upload.files())));
        if (changes.isEmpty()) {
            waiting = null;
            return false;
        }
        Commits.Next next = commits.draft(base, changes.get()::asChange);
        upload.snapshots().add(next.snapshotId());
        Progress progress = progress(base);
        progress.advance(next.table(), upload.ends(), upload.errors());
        retry.ifPresent(it -> progress.retried(next.table(), it));
        forgetExpiredShards(progress, upload, next.table());
        return catalog.commit(base, next.table().build());
    }

    private void forgetExpiredShards(Progress progress, Upload upload, TableMetadata.Builder next) {
        if (now() < nextShardListMillis) {
            return;
        }
        nextShardListMillis = now() + Commits.MAX_UPLOAD_AGE.toMillis();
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
            Upload upload = write(
                    base,
                    rows,
                    rows.acceptedRecords(),
                    Map.of(),
                    Optional.empty(),
                    Optional.of(retry.receipt().apply(left)));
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
            commits.pauseAfterConflict(conflicts);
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
    public boolean compact(MergeMemory memory) {
        return compaction.run(memory);
    }

    @Override
    public Optional<TableReport> report() {
        return health.report();
    }

    @Override
    public long steps() {
        return steps.get();
    }

    private long now() {
        return commits.now();
    }

    @Override
    public String toString() {
        return "table " + definition.options().getName();
    }
}
