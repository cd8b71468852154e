package io.millrace.mirror;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.ConfigureKafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import java.util.Map;

/** Reads and writes the configs of a share group that is being copied. */
public final class ShareGroupConfigs {
    private ShareGroupConfigs() {}

    /** Returns the configs that are set. */
    public static Map<String, String> read(ClusterCalls cluster, String group) {
        return cluster.call(
                        KafkaGroupServiceGrpc.getDescribeGroupConfigsMethod(),
                        KafkaGroupRequest.newBuilder().setGroupName(group).build())
                .getConfigsMap();
    }

    /** Replaces the configs unless they are equal, or throws a {@link MillraceException}. */
    public static void store(ClusterCalls cluster, String group, Map<String, String> configs) {
        if (read(cluster, group).equals(configs)) {
            return;
        }
        KafkaGroupResponse response = cluster.call(
                KafkaGroupServiceGrpc.getConfigureKafkaGroupMethod(),
                ConfigureKafkaGroupRequest.newBuilder()
                        .setGroupName(group)
                        .putAllSet(configs)
                        .setReplace(true)
                        .build());
        if (response.hasError()) {
            throw new MillraceException(
                    ErrorCode.VALIDATION, response.getError().getMessage());
        }
    }
}
