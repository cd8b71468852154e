package io.millrace.chaos.container;

import io.millrace.chaos.ServerProbe;
import java.time.Duration;
import java.util.List;

/** What a workload needs to know about its cluster, whether the servers are containers or processes. */
interface HistoryCluster {
    /** The time between two checks of a condition. */
    Duration POLL = Duration.ofMillis(200);

    /** Returns the servers that hold replicas. */
    List<? extends Node> nodes();

    /** Returns the gRPC endpoints at which clients begin. */
    List<String> endpoints();

    /** Returns whether the streams of its histories begin with a past, which is not so on an earlier release. */
    boolean isAged();

    /** One server that holds replicas. */
    interface Node {
        String id();

        String kinesisUrl();

        /** Returns the {@code host:port} of its Kafka port. */
        String kafkaAddress();

        ServerProbe probe();
    }
}
