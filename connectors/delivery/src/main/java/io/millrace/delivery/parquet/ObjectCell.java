package io.millrace.delivery.parquet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.common.schema.Column;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.parquet.io.api.RecordConsumer;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.Type;
import org.apache.parquet.schema.Types;

/** Objects, and whole rows. Members that have no column are left out; columns without a member are empty. */
final class ObjectCell implements Cell {

    private final List<Column> columns;
    private final List<Cell> cells;
    private final Map<String, Integer> byName = new HashMap<>();
    private final Map<String, Integer> byKey = new HashMap<>();

    ObjectCell(List<Column> columns) {
        this.columns = columns;
        cells = columns.stream().map(column -> Cell.of(column.type())).toList();
        for (int i = 0; i < columns.size(); i++) {
            byName.put(columns.get(i).name(), i);
            byKey.put(Column.key(columns.get(i).name()), i);
        }
    }

    @Override
    public void take(JsonNode value, DataOutputStream row) throws MisfitException, IOException {
        if (!value.isObject()) {
            throw new MisfitException(value, "is no object");
        }
        JsonNode[] members = members(value);
        for (int i = 0; i < members.length; i++) {
            try {
                Cell.takeOptional(cells.get(i), members[i], row);
            } catch (MisfitException e) {
                throw e.within(columns.get(i).name());
            }
        }
    }

    /** By column. A member with the very name of the column comes before one that is only alike. */
    private JsonNode[] members(JsonNode value) {
        JsonNode[] members = new JsonNode[columns.size()];
        Arrays.fill(members, MissingNode.getInstance());
        for (Map.Entry<String, JsonNode> member : value.properties()) {
            Integer column = byName.get(member.getKey());
            if (column != null) {
                members[column] = member.getValue();
                continue;
            }
            Integer alike = byKey.get(Column.key(member.getKey()));
            if (alike != null && !value.has(columns.get(alike).name())) {
                members[alike] = member.getValue();
            }
        }
        return members;
    }

    @Override
    public void give(ByteBuffer row, RecordConsumer file) {
        file.startGroup();
        giveMembers(row, file);
        file.endGroup();
    }

    /** The same without the object around them, for a whole row. */
    void giveMembers(ByteBuffer row, RecordConsumer file) {
        for (int i = 0; i < cells.size(); i++) {
            if (Cell.isNextThere(row)) {
                file.startField(columns.get(i).name(), i);
                cells.get(i).give(row, file);
                file.endField(columns.get(i).name(), i);
            }
        }
    }

    @Override
    public Type type(String name) {
        return Types.optionalGroup().addFields(types()).named(name);
    }

    /** Of a whole file. */
    MessageType message() {
        return new MessageType("record", types());
    }

    private Type[] types() {
        Type[] types = new Type[cells.size()];
        Arrays.setAll(types, i -> cells.get(i).type(columns.get(i).name()));
        return types;
    }
}
