package io.millrace.controller.table.state;

import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.ItemGone;
import io.millrace.proto.storage.v1.ItemState;
import io.millrace.proto.storage.v1.TableState;
import java.util.Optional;
import java.util.function.Consumer;
import org.pcollections.TreePMap;

/**
 * All lease tables. Immutable. Bounded, for every controller has them in memory and in each snapshot.
 *
 * @param byName tables by name
 */
public record LeaseTables(TreePMap<String, LeaseTable> byName) {

    /** None. */
    public static final LeaseTables EMPTY = new LeaseTables(TreePMap.empty());

    /** Most tables. */
    public static final int MAX_TABLES = 100;

    /** Most items of all tables. */
    public static final int MAX_ITEMS = 10_000;

    /** Most bytes of one item. */
    public static final int MAX_ITEM_BYTES = 16 * 1024;

    /** Most bytes of all items. */
    public static final long MAX_BYTES = 32L << 20;

    public Optional<LeaseTable> table(String name) {
        return Optional.ofNullable(byName.get(name));
    }

    /** Items of all tables. */
    public int itemCount() {
        return byName.values().stream().mapToInt(table -> table.items().size()).sum();
    }

    /** Bytes of all items. */
    public long bytes() {
        return byName.values().stream().mapToLong(LeaseTable::bytes).sum();
    }

    /** With a table that is new, or has changed as such. */
    public LeaseTables with(TableState definition) {
        return with(table(definition.getName())
                .map(known -> known.with(definition))
                .orElseGet(() -> LeaseTable.empty(definition)));
    }

    /** With a new item, or a new state of one; its table is there. */
    public LeaseTables with(ItemState item) {
        return with(known(item.getTable()).with(item));
    }

    /** Without an item; its table is there. */
    public LeaseTables without(ItemGone item) {
        return with(known(item.getTable()).without(item.getKey()));
    }

    /** Without a table. */
    public LeaseTables without(String table) {
        return new LeaseTables(byName.minus(table));
    }

    private LeaseTables with(LeaseTable table) {
        return new LeaseTables(byName.plus(table.name(), table));
    }

    private LeaseTable known(String name) {
        return table(name)
                .orElseThrow(() -> new IllegalArgumentException(
                        "an item belongs to lease table " + name + ", which does not exist"));
    }

    /** Builds the records of the tables, each table before its items. */
    public void forEachRecord(Consumer<CoordinationRecord> action) {
        for (LeaseTable table : byName.values()) {
            action.accept(
                    CoordinationRecord.newBuilder().setTable(table.definition()).build());
            table.items()
                    .values()
                    .forEach(item -> action.accept(
                            CoordinationRecord.newBuilder().setItem(item).build()));
        }
    }
}
