package io.millrace.kafka.inspect;

import io.millrace.kafka.api.Handlers;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** Registers DescribeLogDirs, AlterReplicaLogDirs, DescribeQuorum and ListConfigResources. */
public final class InspectionHandlers {

    private InspectionHandlers() {}

    public static void register(Handlers handlers) {
        handlers.add(ApiKeys.DESCRIBE_LOG_DIRS, 1, 5, DescribeLogDirsRequestData.class, LogDirs::describe)
                .add(ApiKeys.ALTER_REPLICA_LOG_DIRS, 1, 2, AlterReplicaLogDirsRequestData.class, LogDirs::alter)
                .add(ApiKeys.DESCRIBE_QUORUM, 0, 2, DescribeQuorumRequestData.class, Quorum::describe)
                .add(ApiKeys.LIST_CONFIG_RESOURCES, 0, 1, ListConfigResourcesRequestData.class, ConfigResources::list);
    }
}
