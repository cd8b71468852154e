package io.millrace.controller.table.state;

import io.millrace.proto.storage.v1.AttributeChangeState;
import io.millrace.proto.storage.v1.AttributeState;
import io.millrace.proto.storage.v1.AttributesState;
import java.util.List;
import java.util.Optional;

/** Changes attributes of an item. */
public final class ItemUpdates {

    private ItemUpdates() {}

    /** Returns whether every change of a nested attribute finds the map that it changes. */
    public static boolean havePaths(AttributesState item, List<AttributeChangeState> changes) {
        for (AttributeChangeState change : changes) {
            AttributesState map = item;
            String name = change.getAttribute();
            for (String inner : change.getNestedList()) {
                AttributeState value = map.getValuesOrDefault(name, AttributeState.getDefaultInstance());
                if (!value.hasM()) {
                    return false;
                }
                map = value.getM();
                name = inner;
            }
        }
        return true;
    }

    /** Applies changes that {@link #havePaths} and do not overlap. Empty when a number is to be added to something else. */
    public static Optional<AttributesState> apply(AttributesState item, List<AttributeChangeState> changes) {
        // toBuilder() would copy the map twice.
        AttributesState.Builder next = AttributesState.newBuilder().putAllValues(item.getValuesMap());
        for (AttributeChangeState change : changes) {
            AttributesState.Builder map = next;
            String name = change.getAttribute();
            for (String inner : change.getNestedList()) {
                map = map.putValuesBuilderIfAbsent(name).getMBuilder();
                name = inner;
            }
            if (!apply(map, name, change)) {
                return Optional.empty();
            }
        }
        return Optional.of(next.build());
    }

    private static boolean apply(AttributesState.Builder map, String name, AttributeChangeState change) {
        switch (change.getChangeCase()) {
            case PUT -> map.putValues(name, change.getPut());
            case PUT_IF_ABSENT -> map.putValues(name, map.getValuesOrDefault(name, change.getPutIfAbsent()));
            case REMOVE -> map.removeValues(name);
            case ADD -> {
                AttributeState before = map.getValuesOrDefault(name, number("0"));
                if (!before.hasN()) {
                    return false;
                }
                map.putValues(name, number(AttributeValues.sum(before.getN(), change.getAdd())));
            }
            case CHANGE_NOT_SET ->
                throw new IllegalArgumentException("a change was written by a newer version; upgrade this server");
        }
        return true;
    }

    private static AttributeState number(String value) {
        return AttributeState.newBuilder().setN(value).build();
    }
}
