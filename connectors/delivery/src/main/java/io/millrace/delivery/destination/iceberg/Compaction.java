package io.millrace.delivery.destination.iceberg;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.destination.TableSink.MergeMemory;
import io.millrace.delivery.destination.iceberg.MergePlan.Candidate;
import io.millrace.delivery.parquet.ParquetFile;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.DeleteFile;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableProperties;
import org.apache.iceberg.util.StructLikeWrapper;
import org.apache.parquet.schema.MessageType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Merges a delivery's small files, and removes their deleted rows. Any server may do so at any time, because it commits on one exact
 * version, and gives up if another writer has replaced an input. One thread at a time may use it.
 */
final class Compaction {

    /** The table property that turns it on. */
    static final String PROPERTY = "millrace.compaction";

    /**
     * For a new table whose files no catalog manages. Each snapshot has its own manifests, and each file of metadata lists all snapshots,
     * so small commits would otherwise leave far more metadata than data.
     */
    static final Map<String, String> NEW_TABLE_PROPERTIES = Map.of(
            PROPERTY,
            "true",
            TableProperties.MAX_SNAPSHOT_AGE_MS,
            Long.toString(Duration.ofHours(1).toMillis()),
            TableProperties.METADATA_PREVIOUS_VERSIONS_MAX,
            "20",
            TableProperties.METADATA_COMPRESSION,
            "gzip",
            TableProperties.MANIFEST_MIN_MERGE_COUNT,
            "2",
            TableProperties.MANIFEST_TARGET_SIZE_BYTES,
            Integer.toString(256 << 10));

    private static final Logger LOG = LoggerFactory.getLogger(Compaction.class);
    private static final long MAX_FILE_BYTES = 64 << 20;
    private static final long MIN_FILE_BYTES = 1 << 20;
    private static final int MAX_MERGES = 50;
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMinutes(5);

    /** Looking at the manifests of a large table takes at most about one part in this many of the time. */
    private static final int REST_FACTOR = 20;

    private record Chosen(List<LiveFile> inputs, MessageType layout, long bytes) {}

    private final TableCatalog catalog;
    private final TableFiles files;
    private final Commits commits;
    private final TableHealth health;

    /** The layouts of the current candidates, by location. Equal ones are the same object. */
    private final Map<String, MessageType> layouts = new HashMap<>();

    private final Interner<MessageType> distinctLayouts = Interners.newWeakInterner();

    /** Until when the inputs of failed merges are left alone, so that one bad file does not keep all others from being merged. */
    private final Map<String, Long> suspended = new HashMap<>();

    private long restStartMillis;
    private long restMillis;

    Compaction(TableCatalog catalog, TableFiles files, Commits commits, TableHealth health) {
        this.catalog = catalog;
        this.files = files;
        this.commits = commits;
        this.health = health;
    }

    static boolean isOn(TableMetadata table) {
        return table.propertyAsBoolean(PROPERTY, false);
    }

    /** Makes at most one commit, and returns whether it has. Failures are reported, and not thrown. */
    boolean run(MergeMemory memory) {
        long start = commits.now();
        if (Math.abs(start - restStartMillis) < restMillis || !health.wantsCompaction()) {
            return false;
        }
        try {
            suspended.values().removeIf(until -> until <= start);
            boolean hasMerged =
                    catalog.load().map(table -> merge(table, memory, start)).orElse(false);
            if (suspended.isEmpty()) {
                health.compacted();
            }
            return hasMerged;
        } catch (RuntimeException | VirtualMachineError | LinkageError e) {
            failed(e);
            rest(PAUSE_AFTER_FAILURE.toMillis());
            return false;
        }
    }

    private void rest(long millis) {
        restStartMillis = commits.now();
        restMillis = millis;
    }

    private void failed(Throwable e) {
        LOG.debug("A merge of files has failed", e);
        health.compactionFailed(e instanceof TableException ? String.valueOf(e.getMessage()) : e.toString());
    }

    private boolean merge(TableMetadata table, MergeMemory memory, long start) {
        health.saw(table);
        if (!isOn(table)) {
            return false;
        }
        long maxBytes = Math.clamp(memory.limit() / 4, MIN_FILE_BYTES, MAX_FILE_BYTES);
        List<Chosen> chosen = choose(table, maxBytes);
        if (chosen.isEmpty()) {
            rest(Math.min(REST_FACTOR * (commits.now() - start), PAUSE_AFTER_FAILURE.toMillis()));
            return false;
        }
        // One file is built at a time. Half as much again is for the row groups that are being read and written.
        long bytes = chosen.stream().mapToLong(Chosen::bytes).max().orElseThrow() * 3 / 2;
        long millis = commits.fileTime(table);
        List<Merge> merges = new ArrayList<>();
        return memory.lend(
                        bytes,
                        () -> chosen.forEach(it -> write(table, it, millis).ifPresent(merges::add)))
                && commit(table, merges, millis);
    }

    private List<Chosen> choose(TableMetadata table, long maxBytes) {
        MergePlan plan = new MergePlan(maxBytes, commits.now());
        // Files with equality deletes are left alone, because their rows would return.
        List<LiveFile> own = LiveFile.of(
                table,
                files,
                List.of(),
                live -> files.ownFileTime(table, live.location()).isPresent()
                        && !live.hasEqualityDeletes()
                        && !suspended.containsKey(live.location())
                        && plan.concerns(candidate(table, live)));
        layouts.keySet().retainAll(own.stream().map(LiveFile::location).collect(Collectors.toSet()));
        Map<Object, List<Candidate<LiveFile>>> partitions = own.stream()
                .map(live -> candidate(table, live))
                .sorted(Comparator.<Candidate<LiveFile>>comparingLong(Candidate::millis)
                        .thenComparing(it -> it.file().location()))
                .collect(Collectors.groupingBy(
                        it -> partition(table, it.file().file()), LinkedHashMap::new, Collectors.toList()));
        List<Chosen> chosen = new ArrayList<>();
        long bytes = 0;
        for (List<Candidate<LiveFile>> partition : partitions.values()) {
            if (chosen.size() >= MAX_MERGES || bytes >= maxBytes) {
                break;
            }
            // Layouts cost a request for each file, so they are read only where there is work.
            if (!plan.next(partition).isEmpty()) {
                for (Chosen merge : byLayout(plan, partition)) {
                    chosen.add(merge);
                    bytes += merge.bytes();
                }
            }
        }
        return chosen;
    }

    private Candidate<LiveFile> candidate(TableMetadata table, LiveFile live) {
        return new Candidate<>(
                live,
                live.file().fileSizeInBytes(),
                live.file().recordCount(),
                live.ownDeletes().stream().mapToLong(DeleteFile::recordCount).sum(),
                files.ownFileTime(table, live.location()).orElseThrow(),
                commits.hasNamed(live.location()));
    }

    private static Object partition(TableMetadata table, DataFile file) {
        return List.of(
                file.specId(),
                StructLikeWrapper.forType(table.spec(file.specId()).partitionType())
                        .set(file.partition()));
    }

    private List<Chosen> byLayout(MergePlan plan, List<Candidate<LiveFile>> partition) {
        Map<MessageType, List<Candidate<LiveFile>>> groups = new LinkedHashMap<>();
        for (Candidate<LiveFile> candidate : partition) {
            layout(candidate.file())
                    .ifPresent(layout -> groups.computeIfAbsent(layout, key -> new ArrayList<>())
                            .add(candidate));
        }
        List<Chosen> chosen = new ArrayList<>();
        groups.forEach((layout, group) -> {
            List<Candidate<LiveFile>> inputs = plan.next(group);
            if (!inputs.isEmpty()) {
                chosen.add(new Chosen(
                        inputs.stream().map(Candidate::file).toList(),
                        layout,
                        inputs.stream().mapToLong(Candidate::liveBytes).sum()));
            }
        });
        return chosen;
    }

    private Optional<MessageType> layout(LiveFile live) {
        try {
            if (!layouts.containsKey(live.location())) {
                files.readParquet(
                        live.file(),
                        file -> layouts.put(live.location(), distinctLayouts.intern(Merge.layout(file.type()))));
            }
        } catch (TableException e) {
            suspend(List.of(live), e);
        }
        return Optional.ofNullable(layouts.get(live.location()));
    }

    private Optional<Merge> write(TableMetadata table, Chosen chosen, long millis) {
        String location = commits.newPrefix(table, millis) + ParquetFile.EXTENSION;
        try {
            return Optional.of(
                    Merge.write(table, chosen.inputs(), chosen.layout(), commits.compression(table), location, files));
        } catch (TableException e) {
            suspend(chosen.inputs(), e);
            return Optional.empty();
        }
    }

    private void suspend(List<LiveFile> inputs, TableException cause) {
        failed(cause);
        inputs.forEach(live -> suspended.put(live.location(), commits.now() + Commits.MAX_UPLOAD_AGE.toMillis()));
    }

    /** @param millis the time in the names of the merged files */
    private boolean commit(TableMetadata read, List<Merge> merges, long millis) {
        for (int conflicts = 1; !merges.isEmpty(); conflicts++) {
            Optional<TableMetadata> loaded = catalog.load()
                    .filter(it -> it.uuid().equals(read.uuid())
                            && it.formatVersion() == read.formatVersion()
                            && millis >= commits.progress(it).oldestUpload()
                            && commits.now() - millis < Commits.MAX_UPLOAD_AGE.toMillis());
            Optional<FileChanges> changes = loaded.map(it -> changes(it, merges))
                    .filter(it -> !it.removed().isEmpty());
            if (changes.isEmpty()) {
                break;
            }
            TableMetadata base = loaded.orElseThrow();
            Commits.Next next = commits.draft(base, changes.get()::asRewrite);
            if (catalog.commit(base, next.table().build())) {
                return true;
            }
            commits.pauseAfterConflict(conflicts);
        }
        return false;
    }

    /** Returns the changes for the merges whose inputs a version still has, and writes the deletes that have arrived for them. */
    private FileChanges changes(TableMetadata base, List<Merge> merges) {
        Set<String> inputs = merges.stream()
                .flatMap(it -> it.inputs().stream())
                .map(LiveFile::location)
                .collect(Collectors.toSet());
        Map<String, LiveFile> current =
                LiveFile.of(base, files, List.of(), it -> inputs.contains(it.location())).stream()
                        .collect(Collectors.toMap(LiveFile::location, it -> it));
        DeleteFiles deleteFiles = new DeleteFiles(files);
        List<DataFile> added = new ArrayList<>();
        List<LiveFile> removed = new ArrayList<>();
        Map<DataFile, BitSet> deleted = new LinkedHashMap<>();
        for (Merge merge : merges) {
            merge.deletedSince(current, deleteFiles::read).ifPresent(positions -> {
                merge.inputs().forEach(input -> removed.add(current.get(input.location())));
                merge.output().ifPresent(added::add);
                if (!positions.isEmpty()) {
                    deleted.put(merge.output().orElseThrow(), positions);
                }
            });
        }
        return new FileChanges(
                added,
                removed.stream().map(LiveFile::file).toList(),
                deleteFiles.write(base, commits.newPrefix(base, commits.fileTime(base)), deleted),
                removed.stream().flatMap(it -> it.ownDeletes().stream()).toList());
    }
}
