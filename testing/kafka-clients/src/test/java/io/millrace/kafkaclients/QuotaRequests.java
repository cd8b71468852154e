package io.millrace.kafkaclients;

import java.util.List;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntityData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntryData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;

/** Builds Kafka's requests about quotas. */
final class QuotaRequests {

    private QuotaRequests() {}

    /**
     * @param name null for the default
     * @param value null to remove the key
     */
    static AlterClientQuotasRequestData alter(String type, String name, String key, Double value) {
        EntryData entry = new EntryData()
                .setEntity(List.of(new EntityData().setEntityType(type).setEntityName(name)))
                .setOps(List.of(
                        new OpData().setKey(key).setRemove(value == null).setValue(value == null ? 0 : value)));
        return new AlterClientQuotasRequestData().setEntries(List.of(entry));
    }

    /** As {@link #alter}, for a user and a client ID. */
    static AlterClientQuotasRequestData alterBoth(String user, String clientId, String key, Double value) {
        AlterClientQuotasRequestData request = alter("user", user, key, value);
        EntryData entry = request.entries().get(0);
        entry.setEntity(List.of(
                new EntityData().setEntityType("client-id").setEntityName(clientId),
                entry.entity().get(0)));
        return request;
    }

    /** Combines filters. */
    static DescribeClientQuotasRequestData both(
            DescribeClientQuotasRequestData one, DescribeClientQuotasRequestData other) {
        return new DescribeClientQuotasRequestData()
                .setComponents(
                        List.of(one.components().get(0), other.components().get(0)));
    }

    /** @param matchType 0 for the given name, 1 for the default, and 2 for any */
    static DescribeClientQuotasRequestData describe(String type, int matchType, String name) {
        return new DescribeClientQuotasRequestData()
                .setComponents(List.of(new ComponentData()
                        .setEntityType(type)
                        .setMatchType((byte) matchType)
                        .setMatch(name)));
    }
}
