package io.millrace.mirror.cluster;

import io.millrace.common.id.ShardId;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.CreateTableRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A lease in the table of a KCL application.
 *
 * @param stream is empty unless the application reads several
 */
record KclLease(String key, String stream, int shard, Attributes item) {
    static final String CHECKPOINT = "checkpoint";
    private static final Pattern KEY = Pattern.compile("(?:[^:]+:([^:]+):[^:]+:)?(shardId-\\d{12})");

    /** Returns those items of a table that are leases. */
    static List<KclLease> in(CreateTableRequest table, List<Attributes> items) {
        List<KclLease> leases = new ArrayList<>();
        for (Attributes item : items) {
            Matcher key = KEY.matcher(value(item, table.getKeyAttribute()).getS());
            if (key.matches() && item.containsValues(CHECKPOINT)) {
                leases.add(new KclLease(
                        key.group(),
                        Objects.requireNonNullElse(key.group(1), ""),
                        ShardId.parse(key.group(2)).number(),
                        item));
            }
        }
        return leases;
    }

    boolean mayBelongTo(String name) {
        return stream.isEmpty() || stream.equals(name);
    }

    String text(String attribute) {
        return value(item, attribute).getS();
    }

    /** Returns the number that a worker raises whenever it takes or renews the lease. A mirror stores 0. */
    String counter() {
        return value(item, "leaseCounter").getN();
    }

    private static AttributeValue value(Attributes item, String attribute) {
        return item.getValuesOrDefault(attribute, AttributeValue.getDefaultInstance());
    }
}
