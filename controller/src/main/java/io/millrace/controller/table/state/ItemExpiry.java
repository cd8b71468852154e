package io.millrace.controller.table.state;

import io.millrace.proto.storage.v1.AttributeState;
import io.millrace.proto.storage.v1.AttributeTestState;
import io.millrace.proto.storage.v1.ConditionState;
import io.millrace.proto.storage.v1.ItemState;
import io.millrace.proto.storage.v1.WrittenItem;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Decides which items have outlived the time in their table's expiry attribute. */
public final class ItemExpiry {

    /** How often the leader looks for them. */
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    /** As in DynamoDB, an earlier time is taken for something else, such as a duration or a placeholder. */
    private static final Duration OLDEST = Duration.ofDays(5 * 365);

    /** Keys can be long, and the deletions share one entry of the log. */
    private static final int MAX_DELETIONS = 200;

    private ItemExpiry() {}

    /** Returns the deletions that are due. Each has the condition that the item has not been renewed in the meantime. */
    public static List<WrittenItem> due(LeaseTables tables, long nowMillis) {
        return tables.byName().values().stream()
                .filter(table -> !table.definition().getExpiryAttribute().isEmpty())
                .flatMap(table -> table.items().values().stream().flatMap(item -> deletion(table, item, nowMillis)))
                .limit(MAX_DELETIONS)
                .toList();
    }

    private static Stream<WrittenItem> deletion(LeaseTable table, ItemState item, long nowMillis) {
        String attribute = table.definition().getExpiryAttribute();
        AttributeState expiry = item.getAttributes().getValuesOrDefault(attribute, AttributeState.getDefaultInstance());
        if (!expiry.hasN() || !isPast(new BigDecimal(expiry.getN()), nowMillis / 1000)) {
            return Stream.empty();
        }
        return Stream.of(WrittenItem.newBuilder()
                .setTable(table.name())
                .setDelete(ItemKeys.of(table.definition(), item.getAttributes()))
                .setCondition(ConditionState.newBuilder()
                        .setTest(AttributeTestState.newBuilder()
                                .setAttribute(attribute)
                                .setEquals(expiry)))
                .build());
    }

    private static boolean isPast(BigDecimal second, long now) {
        return second.compareTo(BigDecimal.valueOf(now)) < 0
                && second.compareTo(BigDecimal.valueOf(now - OLDEST.toSeconds())) > 0;
    }
}
