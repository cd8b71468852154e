package io.millrace.formats.column;

import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** Keeps the expansion of one schema finite. Not thread-safe. */
final class Nesting {

    /** Below the limit of column lists. */
    private static final int MAX_LEVELS = 15;

    private static final int MAX_TYPES = 20_000;
    private static final int MAX_USEFUL_SCALE = 18;

    private final Set<Object> open = Collections.newSetFromMap(new IdentityHashMap<>());
    private int types;

    /** Expands a type that has others inside it. A type inside itself, or one that is nested too deeply, is text. */
    ColumnType inside(Object type, Supplier<ColumnType> expansion) {
        if (open.size() >= MAX_LEVELS || !open.add(type)) {
            return ColumnType.Plain.TEXT;
        }
        ColumnType expanded = expansion.get();
        open.remove(type);
        return expanded;
    }

    void count() {
        if (++types > MAX_TYPES) {
            throw new IllegalArgumentException("its schema expands to more than " + MAX_TYPES + " columns");
        }
    }

    static ColumnType group(List<Column> members) {
        return members.isEmpty() ? ColumnType.Plain.TEXT : new ColumnType.Group(members);
    }

    /** Returns a type with the members that only another one has, at any depth. Where they differ otherwise, the first one counts. */
    static ColumnType merged(ColumnType type, ColumnType other) {
        if (type instanceof ColumnType.Group group && other instanceof ColumnType.Group more) {
            List<Column> members = new ArrayList<>();
            Map<String, Column> added = new LinkedHashMap<>();
            more.members().forEach(member -> added.put(member.name(), member));
            Map<String, String> matches = Column.match(names(group), names(more));
            for (Column member : group.members()) {
                Column same = added.remove(matches.get(member.name()));
                members.add(same == null ? member : new Column(member.name(), merged(member.type(), same.type())));
            }
            members.addAll(added.values());
            return new ColumnType.Group(members);
        } else if (type instanceof ColumnType.Sequence list && other instanceof ColumnType.Sequence more) {
            return new ColumnType.Sequence(merged(list.element(), more.element()));
        } else if (type instanceof ColumnType.Mapping map && other instanceof ColumnType.Mapping more) {
            return new ColumnType.Mapping(map.key(), merged(map.value(), more.value()));
        }
        return type;
    }

    private static List<String> names(ColumnType.Group group) {
        return group.members().stream().map(Column::name).toList();
    }

    /** The type that holds each of several alternatives. */
    static ColumnType common(List<ColumnType> alternatives) {
        Set<ColumnType> distinct = Set.copyOf(alternatives);
        if (distinct.size() == 1) {
            return alternatives.get(0);
        } else if (distinct.equals(Set.of(ColumnType.Plain.INT, ColumnType.Plain.INTEGER))) {
            return ColumnType.Plain.INTEGER;
        }
        boolean areNumbers = Set.<ColumnType>of(
                        ColumnType.Plain.INT, ColumnType.Plain.INTEGER, ColumnType.Plain.FLOAT, ColumnType.Plain.DOUBLE)
                .containsAll(distinct);
        return areNumbers && !distinct.isEmpty() ? ColumnType.Plain.DOUBLE : ColumnType.Plain.TEXT;
    }

    /** Kafka Connect declares 64 digits when it does not know how many there are. */
    static ColumnType decimal(int precision, int scale) {
        int most = ColumnType.Decimal.MAX_DIGITS;
        if (precision >= 1 && precision <= most && scale >= 0 && scale <= precision) {
            return new ColumnType.Decimal(precision, scale);
        }
        return scale >= 0 && scale <= MAX_USEFUL_SCALE ? new ColumnType.Decimal(most, scale) : ColumnType.Plain.TEXT;
    }
}
