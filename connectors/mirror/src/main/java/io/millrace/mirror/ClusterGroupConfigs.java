package io.millrace.mirror;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.ConfigureKafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.ListKafkaGroupsRequest;
import io.millrace.proto.api.v1.ListKafkaGroupsResponse;
import java.util.Map;
import java.util.Optional;

/** Reads and writes the configs of a Kafka group that is being copied. */
public final class ClusterGroupConfigs {
    private ClusterGroupConfigs() {}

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
        Optional<String> rejection = replace(cluster, group, configs, false);
        if (rejection.isPresent()) {
            throw new MillraceException(ErrorCode.VALIDATION, rejection.get());
        }
    }

    /** Returns why the cluster finds the configs invalid, if it does. It changes nothing. */
    public static Optional<String> rejection(ClusterCalls cluster, String group, Map<String, String> configs) {
        return replace(cluster, group, configs, true);
    }

    private static Optional<String> replace(
            ClusterCalls cluster, String group, Map<String, String> configs, boolean validateOnly) {
        KafkaGroupResponse response = cluster.call(
                KafkaGroupServiceGrpc.getConfigureKafkaGroupMethod(),
                ConfigureKafkaGroupRequest.newBuilder()
                        .setGroupName(group)
                        .putAllSet(configs)
                        .setReplace(true)
                        .setValidateOnly(validateOnly)
                        .build());
        return response.hasError() ? Optional.of(response.getError().getMessage()) : Optional.empty();
    }

    /** Returns the cluster's Kafka groups, and the names that have configs. */
    public static ListKafkaGroupsResponse list(ClusterCalls cluster) {
        return cluster.call(
                KafkaGroupServiceGrpc.getListKafkaGroupsMethod(), ListKafkaGroupsRequest.getDefaultInstance());
    }
}
