package io.millrace.delivery.destination.iceberg;

import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.destination.TableSink.Entry;
import io.millrace.delivery.parquet.ChangedRow;
import io.millrace.delivery.parquet.KeptValues;
import io.millrace.delivery.parquet.ParquetColumns;
import io.millrace.delivery.parquet.TableRows;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.TableMetadata;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.Type;

/**
 * Applies the changes of one commit to a table with a primary key: the last row of each key is appended, and the table's rows of all
 * those keys are deleted. Only the deletes depend on the version of the table, unless an update leaves values unchanged. Not thread-safe.
 */
final class Upsert {

    /** Limits the unchanged values of one commit, which can be far larger than its records. */
    static final long MAX_KEPT_BYTES = 16 << 20;

    private record Change(Entry entry, ChangedRow row, Object key, Optional<Object> formerKey) {}

    private record Place(String file, int position) {}

    /** Ends the reading of a file. */
    private static final class TooLarge extends TableException {
        private static final long serialVersionUID = 1;

        TooLarge() {
            super("the unchanged values of the batch do not fit into one commit");
        }
    }

    private final KeptValues kept;
    private final TableFiles files;
    private final List<Change> changes = new ArrayList<>();
    private final BitSet keptColumns = new BitSet();
    private final KeyLookup lookup;
    private final List<Entry> rejected = new ArrayList<>();

    /** The rows from which {@link #rows} has taken unchanged values. */
    private Set<Place> sources = Set.of();

    /** @param entries the changes in their order, without the lines for the error output */
    Upsert(TableKey key, TableRows format, List<Entry> entries, TableFiles files, Runnable step) {
        this.files = files;
        kept = format.keptValues();
        Function<byte[], Object> keyOf =
                format.reader(key.fieldIds()).andThen(stored -> Objects.requireNonNull(key.value(stored)));
        Set<Object> keys = new HashSet<>();
        Set<Object> toLocate = new HashSet<>();
        for (Entry entry : entries) {
            ChangedRow row = ChangedRow.of(entry.bytes());
            Change change = new Change(
                    entry, row, keyOf.apply(entry.bytes()), format.former(row).map(keyOf));
            changes.add(change);
            keys.add(change.key());
            change.formerKey().ifPresent(keys::add);
            if (!row.unchanged().isEmpty()) {
                keptColumns.or(row.unchanged());
                toLocate.add(change.key());
                change.formerKey().ifPresent(toLocate::add);
            }
        }
        lookup = new KeyLookup(key, keys, toLocate, files, step);
    }

    /**
     * Returns the rows to append to a version, and the error lines of the changes that it rejects. It may be called once.
     *
     * @return empty if the unchanged values take more than {@code maxKeptBytes}
     */
    Optional<List<Entry>> rows(TableMetadata table, long maxKeptBytes) {
        List<KeyLookup.Hit> hits = lookup.in(table);
        sources = places(hits);
        Map<Object, byte[]> previous;
        try {
            previous = previousRows(table, hits, maxKeptBytes);
        } catch (TooLarge e) {
            return Optional.empty();
        }
        Map<Object, Entry> last = new LinkedHashMap<>();
        Function<Object, Optional<byte[]>> current = key ->
                Optional.ofNullable(last.get(key)).map(Entry::bytes).or(() -> Optional.ofNullable(previous.get(key)));
        Consumer<Object> remove = key -> {
            last.remove(key);
            previous.remove(key);
        };
        for (Change change : changes) {
            Entry entry = change.entry();
            if (!change.row().unchanged().isEmpty()) {
                Optional<byte[]> source = change.formerKey().flatMap(current).or(() -> current.apply(change.key()));
                if (source.isEmpty()) {
                    reject(entry);
                    continue;
                }
                entry = entry.with(
                        false, kept.completed(entry.bytes(), change.row().unchanged(), source.get()), entry.fallback());
            }
            change.formerKey().ifPresent(remove);
            remove.accept(change.key());
            if (!change.row().isDelete()) {
                last.put(change.key(), entry);
            }
        }
        changes.clear();
        return Optional.of(
                Stream.concat(last.values().stream(), rejected.stream()).toList());
    }

    /** The table has no row of the change's keys at this point, so deleting them does no harm. */
    private void reject(Entry entry) {
        if (rejected.isEmpty() || !rejected.getLast().sharesRecordWith(entry)) {
            rejected.add(entry.with(true, entry.fallback(), entry.fallback()));
        }
    }

    private Map<Object, byte[]> previousRows(TableMetadata table, List<KeyLookup.Hit> hits, long maxBytes) {
        Map<Object, byte[]> rows = new HashMap<>();
        AtomicLong bytes = new AtomicLong();
        for (KeyLookup.Hit hit : hits) {
            BitSet positions = new BitSet();
            hit.located().keySet().forEach(positions::set);
            if (positions.isEmpty()) {
                continue;
            }
            files.readParquet(hit.live().file(), columns -> {
                List<Type> stored = keptColumns.stream()
                        .boxed()
                        .flatMap(column -> ParquetColumns.member(columns.type(), kept.fieldId(column)).stream())
                        .sorted(Comparator.comparingInt(column -> columns.type().getFieldIndex(column.getName())))
                        .toList();
                columns.rows(new MessageType(columns.type().getName(), stored), positions, (values, position) -> {
                    byte[] row = kept.previous(
                            values,
                            keptColumns,
                            id -> table.schema().findField(id).initialDefault());
                    rows.put(hit.located().get(position), row);
                    if (bytes.addAndGet(row.length) > maxBytes) {
                        throw new TooLarge();
                    }
                });
            });
        }
        return rows;
    }

    private static Set<Place> places(List<KeyLookup.Hit> hits) {
        return hits.stream()
                .flatMap(hit -> hit.located().keySet().stream()
                        .map(position -> new Place(hit.live().location(), position)))
                .collect(Collectors.toSet());
    }

    /**
     * Writes the delete files for a version.
     *
     * @param prefix the beginning of their locations
     * @return empty if the rows are outdated, because those with their unchanged values have changed or moved
     */
    Optional<FileChanges> changes(TableMetadata table, List<DataFile> appended, String prefix) {
        List<KeyLookup.Hit> hits = lookup.in(table);
        if (!places(hits).equals(sources)) {
            return Optional.empty();
        }
        Map<DataFile, BitSet> deleted = new LinkedHashMap<>();
        List<DataFile> emptied = new ArrayList<>();
        for (KeyLookup.Hit hit : hits) {
            hit.deleted().or(hit.rows());
            // A merge gives up if one of its files is gone, so the empty ones that can be merged are left to that.
            boolean isMerged = Compaction.isOn(table)
                    && files.ownFileTime(table, hit.live().location()).isPresent();
            if (hit.deleted().cardinality() == hit.live().file().recordCount() && !isMerged) {
                emptied.add(hit.live().file());
            } else {
                deleted.put(hit.live().file(), hit.deleted());
            }
        }
        return Optional.of(new FileChanges(
                appended,
                emptied,
                new DeleteFiles(files).write(table, prefix, deleted),
                hits.stream().flatMap(hit -> hit.live().ownDeletes().stream()).toList()));
    }
}
