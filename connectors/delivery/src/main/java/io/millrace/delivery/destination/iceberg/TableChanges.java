package io.millrace.delivery.destination.iceberg;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.common.schema.Column;
import io.millrace.delivery.parquet.TableRows;
import io.millrace.delivery.row.ChangeRule;
import io.millrace.formats.value.Change;
import io.millrace.formats.value.Members;
import io.millrace.formats.value.MisfitException;
import io.millrace.formats.value.RecordKeys;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Keeps changes from vanishing on their way into a table. A value for a column that cannot be written is an error. Without a primary key, a tombstone
 * becomes a delete, unless it directly follows the delete of its key, as Debezium's do. If the writer restarts between the two, the
 * table has that delete twice, which leaves the last row of the key the same.
 */
final class TableChanges implements ChangeRule {
    private static final JsonNode DELETE = JsonNodeFactory.instance.objectNode().put("op", "d");

    private record Unwritable(String path, List<Members> levels) {}

    private final List<Unwritable> unwritable;
    private final Members members;
    private final boolean storesKeys;
    private final boolean isKeyed;
    /** The key of each shard whose last record, apart from tombstones, was a delete. */
    private final Map<String, byte[]> deleted = new ConcurrentHashMap<>();

    TableChanges(List<Column> columns, List<List<String>> unwritablePaths, boolean isKeyed) {
        this.isKeyed = isKeyed;
        unwritable = unwritablePaths.stream()
                .map(path -> new Unwritable(
                        String.join(".", path),
                        path.stream()
                                .map(name -> new Members(List.of(name), column -> true))
                                .toList()))
                .toList();
        members = new Members(columns.stream().map(Column::name).toList(), column -> true);
        storesKeys = columns.contains(TableRows.METADATA);
    }

    @Override
    public Change apply(Change change, ConsumerRecord record) throws MisfitException {
        if (isKeyed && change.kind() != Change.Kind.WRITE) {
            return change;
        }
        byte[] key = change.kind() == Change.Kind.WRITE ? null : record.key();
        if (change.kind() == Change.Kind.TOMBSTONE) {
            return key == null || Arrays.equals(key, deleted.get(record.shardId())) ? change : delete(key);
        }
        if (key == null) {
            deleted.remove(record.shardId());
        } else {
            deleted.put(record.shardId(), key);
        }
        for (Unwritable column : unwritable) {
            JsonNode value = change.row();
            for (Members level : column.levels()) {
                value = level.of(value)[0];
            }
            if (!value.isMissingNode() && !value.isNull()) {
                throw new MisfitException("column '" + column.path()
                        + "': deliveries cannot write its type; leave the member out, or use a string column");
            }
        }
        return change;
    }

    private Change delete(byte[] key) throws MisfitException {
        JsonNode row = RecordKeys.members(key);
        if (!storesKeys && Stream.of(members.of(row)).allMatch(JsonNode::isMissingNode)) {
            throw new MisfitException(
                    "the record has a null value, and its key fills no column; use a JSON object as the key");
        }
        return new Change(Change.Kind.DELETE, row, MissingNode.getInstance(), DELETE, false);
    }
}
