package io.millrace.sql;

import io.millrace.common.file.NativeLibraries;
import io.millrace.common.net.Endpoint;
import io.millrace.flink.MillraceOptions;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The configurations with which statements run. The user's own settings are applied on top of them. */
final class FlinkSettings {
    private static final String LOOPBACK = "127.0.0.1";

    private FlinkSettings() {}

    /** Flink's ports have no authentication, so none is open to other machines. */
    static Map<String, String> embedded() {
        Map<String, String> settings = common();
        settings.put("execution.target", "local");
        List.of(
                        "rest.address",
                        "rest.bind-address",
                        "jobmanager.rpc.address",
                        "jobmanager.bind-host",
                        "taskmanager.host",
                        "taskmanager.bind-host")
                .forEach(key -> settings.put(key, LOOPBACK));
        settings.put("rest.bind-port", "0");
        settings.put(ClosedRestPort.ENABLED.key(), "true");
        settings.put("parallelism.default", "1");
        // The JobManager and the TaskManager are one process, so a missed heartbeat only means that it was suspended.
        settings.put("heartbeat.timeout", "1 d");
        return settings;
    }

    /** The connector's jar is sent with each job. */
    static Map<String, String> remote(Endpoint cluster, Path connector) {
        Map<String, String> settings = common();
        settings.put("execution.target", "remote");
        settings.put("rest.address", cluster.host());
        settings.put("rest.port", String.valueOf(cluster.port()));
        settings.put("pipeline.jars", connector.toUri().toString());
        return settings;
    }

    private static Map<String, String> common() {
        Map<String, String> settings = new HashMap<>();
        settings.put("table.local-time-zone", "UTC");
        settings.put(
                "table.column-expansion-strategy",
                "EXCLUDE_DEFAULT_VIRTUAL_METADATA_COLUMNS;EXCLUDE_ALIASED_VIRTUAL_METADATA_COLUMNS");
        settings.put("pipeline.object-reuse", "true");
        settings.put("execution.attached", "true");
        return settings;
    }

    /** Keeps keyed state in RocksDB. Each checkpoint then copies only the files that are new. */
    static Map<String, String> stateOnDisk(Path work) {
        return Map.of(
                "state.backend.type",
                "rocksdb",
                "state.backend.rocksdb.localdir",
                work.toString(),
                // Flink unpacks RocksDB's library there.
                "io.tmp.dirs",
                NativeLibraries.directory().toString(),
                "execution.checkpointing.incremental",
                "true");
    }

    static Map<String, String> query(boolean isBatch) {
        return Map.of(
                "execution.runtime-mode",
                isBatch ? "batch" : "streaming",
                "restart-strategy.type",
                "none",
                "execution.batch.adaptive.auto-parallelism.enabled",
                "false",
                // The result is only shown, and replacement characters are visible.
                "millrace." + MillraceOptions.LOSSY_TEXT.key(),
                "true");
    }

    static Map<String, String> job() {
        return Map.of(
                "execution.runtime-mode", "streaming",
                "execution.checkpointing.interval", "1 s",
                // A commit waits for as long as the servers are unavailable, and checkpoints wait for it.
                "execution.checkpointing.timeout", "1 h",
                "restart-strategy.type", "exponential-delay",
                "restart-strategy.exponential-delay.reset-backoff-threshold", "5 min",
                "restart-strategy.exponential-delay.attempts-before-reset-backoff", "5");
    }
}
