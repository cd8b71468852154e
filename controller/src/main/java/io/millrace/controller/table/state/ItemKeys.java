package io.millrace.controller.table.state;

import io.millrace.proto.storage.v1.AttributeState;
import io.millrace.proto.storage.v1.AttributesState;
import io.millrace.proto.storage.v1.ItemKeyState;
import io.millrace.proto.storage.v1.TableState;
import java.util.List;
import java.util.Optional;

/** The keys of items. A key of two attributes is stored as one text, which sorts by the hash key and then by the range key. */
public final class ItemKeys {

    private static final String ZERO = "\0";

    private ItemKeys() {}

    /** Returns the names of a table's hash attribute and, if it has one, of its range attribute. */
    public static List<String> attributes(TableState table) {
        return table.getRangeAttribute().isEmpty()
                ? List.of(table.getKeyAttribute())
                : List.of(table.getKeyAttribute(), table.getRangeAttribute());
    }

    /** Returns the first attribute of the key that an item lacks, or that is empty or not a text. */
    public static Optional<String> missing(TableState table, AttributesState item) {
        return attributes(table).stream()
                .filter(name -> text(item, name).isEmpty())
                .findFirst();
    }

    /** Returns the stored key of an item that has all attributes of the key. */
    public static String stored(TableState table, AttributesState item) {
        String hash = text(item, table.getKeyAttribute());
        return table.getRangeAttribute().isEmpty()
                ? hash
                : hash.replace(ZERO, ZERO + "\1") + ZERO + ZERO + text(item, table.getRangeAttribute());
    }

    /** Returns the item that has only the key, or empty if the key does not fit the table. */
    public static Optional<AttributesState> item(TableState table, ItemKeyState key) {
        AttributesState.Builder item = AttributesState.newBuilder().putValues(key.getAttribute(), text(key.getValue()));
        if (!key.getSecondAttribute().isEmpty()) {
            item.putValues(key.getSecondAttribute(), text(key.getSecondValue()));
        }
        return Optional.of(item.build())
                .filter(it -> it.getValuesCount() == attributes(table).size()
                        && missing(table, it).isEmpty());
    }

    /** Returns the key of a stored item. */
    public static ItemKeyState of(TableState table, AttributesState item) {
        return ItemKeyState.newBuilder()
                .setAttribute(table.getKeyAttribute())
                .setValue(text(item, table.getKeyAttribute()))
                .setSecondAttribute(table.getRangeAttribute())
                .setSecondValue(text(item, table.getRangeAttribute()))
                .build();
    }

    private static String text(AttributesState item, String name) {
        return item.getValuesOrDefault(name, AttributeState.getDefaultInstance())
                .getS();
    }

    private static AttributeState text(String value) {
        return AttributeState.newBuilder().setS(value).build();
    }
}
