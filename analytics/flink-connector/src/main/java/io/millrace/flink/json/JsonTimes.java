package io.millrace.flink.json;

import io.millrace.common.schema.EpochUnit;
import java.io.Serializable;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.Map;

/**
 * How times are read.
 *
 * @param zone the session's time zone, in which timestamps without one are local times
 * @param units the units of numbers by column, with a dot before the name of a member; other units are guessed
 */
public record JsonTimes(ZoneId zone, Map<String, EpochUnit> units) implements Serializable {
    public static final JsonTimes UTC = new JsonTimes(ZoneOffset.UTC, Map.of());

    public JsonTimes {
        units = Map.copyOf(units);
    }

    /** A job may be read with the bundled connector, in which {@link EpochUnit} is in another package. */
    private Object writeReplace() {
        Map<String, String> names = new HashMap<>();
        units.forEach((column, unit) -> names.put(column, unit.name()));
        return new Serialized(zone, names);
    }

    private record Serialized(ZoneId zone, Map<String, String> names) implements Serializable {
        private Object readResolve() {
            Map<String, EpochUnit> units = new HashMap<>();
            names.forEach((column, name) -> units.put(column, EpochUnit.valueOf(name)));
            return new JsonTimes(zone, units);
        }
    }
}
