package io.millrace.common.schema;

import java.util.List;
import java.util.Locale;

/** What a column holds. */
public sealed interface ColumnType {

    /** This type with every narrow number replaced by the one of 64 bits, as deliveries from before feature level 6 write it. */
    default ColumnType widened() {
        return this;
    }

    /** Types without parameters. */
    enum Plain implements ColumnType {
        /** Text in UTF-8. */
        TEXT,
        /** A whole number of 64 bits. */
        INTEGER,
        /** A binary fraction of 64 bits. */
        DOUBLE,
        /** True or false. */
        BOOLEAN,
        /** A point in time, in microseconds. */
        TIMESTAMP,
        /** A day. */
        DATE,
        /** A whole number of 32 bits. */
        INT,
        /** A whole number of 16 bits. */
        SMALLINT,
        /** A whole number of 8 bits. */
        TINYINT,
        /** A binary fraction of 32 bits. */
        FLOAT,
        /** Bytes, which records have in Base64. */
        BINARY;

        @Override
        public ColumnType widened() {
            return switch (this) {
                case INT, SMALLINT, TINYINT -> INTEGER;
                case FLOAT -> DOUBLE;
                default -> this;
            };
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * A decimal fraction.
     *
     * @param precision digits in all, 1 to 38
     * @param scale digits behind the point, up to the precision
     */
    record Decimal(int precision, int scale) implements ColumnType {

        /** Most digits. */
        public static final int MAX_DIGITS = 38;

        @Override
        public String toString() {
            return "decimal(" + precision + "," + scale + ")";
        }
    }

    /**
     * A timestamp or date whose numbers have a known unit, such as {@code timestamp(micros)} or {@code date(days)}. Texts
     * that are not numbers are read as in any other column of that type.
     *
     * @param type {@link Plain#TIMESTAMP} or {@link Plain#DATE}
     */
    record NumericTime(Plain type, EpochUnit unit) implements ColumnType {

        @Override
        public String toString() {
            return type + "(" + unit + ")";
        }
    }

    /** An object with members of its own, at least one. */
    record Group(List<Column> members) implements ColumnType {

        /** Keeps an own copy. */
        public Group {
            members = List.copyOf(members);
        }

        @Override
        public Group widened() {
            return new Group(members.stream()
                    .map(it -> new Column(it.name(), it.type().widened(), it.metadata()))
                    .toList());
        }

        @Override
        public String toString() {
            return "{" + Schema.text(members, ", ") + "}";
        }
    }

    /** A list of values of one type. */
    record Sequence(ColumnType element) implements ColumnType {

        @Override
        public ColumnType widened() {
            return new Sequence(element.widened());
        }

        @Override
        public String toString() {
            return "[" + element + "]";
        }
    }

    /**
     * An object with any members, whose values are of one type.
     *
     * @param key what the names of the members are read as; never an object, a list or a map
     */
    record Mapping(ColumnType key, ColumnType value) implements ColumnType {

        @Override
        public ColumnType widened() {
            return new Mapping(key.widened(), value.widened());
        }

        @Override
        public String toString() {
            return "map<" + key + "," + value + ">";
        }
    }
}
