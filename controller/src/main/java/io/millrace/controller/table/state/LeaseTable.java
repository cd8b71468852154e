package io.millrace.controller.table.state;

import io.millrace.proto.storage.v1.ItemState;
import io.millrace.proto.storage.v1.TableIndexState;
import io.millrace.proto.storage.v1.TableState;
import java.util.Optional;
import org.pcollections.TreePMap;

/**
 * A table with its items. Immutable.
 *
 * @param definition everything but the items
 * @param items by key
 * @param bytes of all items
 */
public record LeaseTable(TableState definition, TreePMap<String, ItemState> items, long bytes) {

    /** A new one. */
    public static LeaseTable empty(TableState definition) {
        return new LeaseTable(definition, TreePMap.empty(), 0);
    }

    public String name() {
        return definition.getName();
    }

    public Optional<ItemState> item(String key) {
        return Optional.ofNullable(items.get(key));
    }

    public Optional<TableIndexState> index(String name) {
        return definition.getIndexesList().stream()
                .filter(index -> index.getName().equals(name))
                .findFirst();
    }

    /** Changed as such, with the same items. */
    public LeaseTable with(TableState next) {
        return new LeaseTable(next, items, bytes);
    }

    LeaseTable with(ItemState item) {
        return new LeaseTable(
                definition, items.plus(item.getKey(), item), bytes - size(item.getKey()) + item.getSerializedSize());
    }

    LeaseTable without(String key) {
        return new LeaseTable(definition, items.minus(key), bytes - size(key));
    }

    private long size(String key) {
        return item(key).map(ItemState::getSerializedSize).orElse(0);
    }
}
