package io.millrace.delivery.destination.search;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * An index of OpenSearch or Elasticsearch. It stands in stored plans: members are only ever added.
 *
 * @param name without the time behind it
 * @param rotation when the next one begins
 * @param type type of the documents; empty: they have none
 * @param hasIds whether documents have ids of ours; otherwise the cluster draws them
 */
public record SearchIndex(String name, Rotation rotation, String type, boolean hasIds) {

    /** When the next index begins, in the patterns of Amazon Data Firehose. */
    public enum Rotation {
        NONE(""),
        HOUR("-yyyy-MM-dd-HH"),
        DAY("-yyyy-MM-dd"),
        /** US weeks: they begin on Sunday, and the first one has January 1. So the year is that of the week, too. */
        WEEK("-YYYY-'w'ww"),
        MONTH("-yyyy-MM");

        private final DateTimeFormatter format;

        Rotation(String pattern) {
            format = DateTimeFormatter.ofPattern(pattern, Locale.US).withZone(ZoneOffset.UTC);
        }
    }

    /** Name of the index that has a document which came in at that time. */
    public String at(long arrivalMillis) {
        return name + rotation.format.format(Instant.ofEpochMilli(arrivalMillis));
    }
}
