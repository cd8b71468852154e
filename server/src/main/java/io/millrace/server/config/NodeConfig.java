package io.millrace.server.config;

import io.millrace.common.id.NodeId;

/** This server. */
public record NodeConfig(
        @Setting(
                doc = "The ID of this server. It must be unique in the cluster and must not change across"
                        + " restarts.",
                fallback = "node-1")
        NodeId id,

        @Setting(
                doc = "The availability zone of this server. The replicas of a group are placed in different"
                        + " zones.",
                fallback = "zone-1")
        String zone) {

    public NodeConfig {
        Check.that(!zone.isBlank(), "zone", "is empty; name the zone this server is in");
    }
}
