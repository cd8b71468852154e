package io.millrace.controller;

import io.millrace.access.ArnScope;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Limits;
import io.millrace.common.limits.Pressure;
import io.millrace.controller.encryption.EncryptionSettings;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * What a controller has to be told.
 *
 * @param self this controller
 * @param members gRPC endpoint (host:port) of every controller, this one included: 1, 3 or 5
 * @param directory where the metadata snapshot is kept
 * @param limits limits in force, asked again and again; those of the leader count
 * @param encryption the master keys; without them, streams cannot be encrypted
 * @param sealing keys that seal the secrets of access keys, asked again and again; those of the leader count
 * @param topicDefaults the valid topic configs that new topics take as their defaults; those of the leader count
 * @param settings how it works
 * @param arns the region and the account for which policies are written
 * @param onPressure is told when clients have filled a resource
 */
public record ControllerConfig(
        NodeId self,
        Map<NodeId, String> members,
        Path directory,
        Supplier<Limits> limits,
        Supplier<SealingKeys> sealing,
        ControllerSettings settings,
        Optional<EncryptionSettings> encryption,
        Map<String, String> topicDefaults,
        ArnScope arns,
        Consumer<Pressure> onPressure) {

    public ControllerConfig {
        members = Map.copyOf(new TreeMap<>(members));
        int count = members.size();
        if (count != 1 && count != 3 && count != 5) {
            throw new IllegalArgumentException("there are " + count + " controllers; there must be 1, 3 or 5");
        }
        if (!members.containsKey(self)) {
            throw new IllegalArgumentException(self + " is not among the controllers " + members.keySet());
        }
    }

    /** Creates the configuration of a controller without master keys. */
    public ControllerConfig(
            NodeId self,
            Map<NodeId, String> members,
            Path directory,
            Supplier<Limits> limits,
            Supplier<SealingKeys> sealing,
            ControllerSettings settings) {
        this(
                self,
                members,
                directory,
                limits,
                sealing,
                settings,
                Optional.empty(),
                Map.of(),
                ArnScope.DEFAULT,
                pressure -> {});
    }

    Runnable noting(Pressure pressure) {
        return () -> onPressure.accept(pressure);
    }
}
