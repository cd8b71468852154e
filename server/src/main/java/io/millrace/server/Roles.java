package io.millrace.server;

import io.grpc.ServerServiceDefinition;
import io.millrace.common.grpc.Channels;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.calls.AdminProxy;
import io.millrace.controller.calls.Forwarding;
import io.millrace.node.cluster.ControllerCalls;
import io.millrace.node.cluster.NodeCluster;
import io.millrace.server.health.Readiness;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The roles that a server has, and the services they add up to.
 *
 * @param controller present on controllers
 * @param node present on nodes
 */
record Roles(Optional<ControllerRole> controller, Optional<NodeRole> node) {

    /** The latest metadata that this server knows: a controller's own, or what a node follows. The controller's is behind while it waits to join, or for its disk. */
    Supplier<MetadataImage> image(NodeCluster followed) {
        return () -> {
            MetadataImage ofNode = followed.image();
            return controller
                    .map(ControllerRole::image)
                    .filter(own -> own.version() >= ofNode.version())
                    .orElse(ofNode);
        };
    }

    /** Is like {@link #image}, but has no metadata while the cluster is below the lowest feature level that the parts of a server know. */
    Supplier<MetadataImage> usableImage(NodeCluster followed) {
        Supplier<MetadataImage> latest = image(followed);
        return () -> {
            MetadataImage image = latest.get();
            return image.cluster().isBelowFloor() ? MetadataImage.EMPTY : image;
        };
    }

    /** A server is ready when all of its roles are. */
    Readiness readiness() {
        List<String> reasons = new ArrayList<>();
        node.ifPresent(role -> reasons.addAll(role.readiness().reasons()));
        controller.ifPresent(role -> reasons.addAll(role.readiness().reasons()));
        return new Readiness(reasons.stream().distinct().toList());
    }

    /** Services for everybody. A server that is no controller passes admin calls on. */
    List<ServerServiceDefinition> openServices(ControllerCalls controllers, Channels channels) {
        List<ServerServiceDefinition> services = new ArrayList<>();
        services.addAll(controller
                .map(ControllerRole::openServices)
                .orElseGet(() ->
                        new AdminProxy(() -> Optional.of(controllers.current()), new Forwarding(channels)).services()));
        node.ifPresent(role -> services.addAll(role.openServices()));
        return services;
    }

    /** Services for servers of the cluster. */
    List<ServerServiceDefinition> internalServices() {
        List<ServerServiceDefinition> services = new ArrayList<>();
        controller.ifPresent(role -> services.addAll(role.internalServices()));
        node.ifPresent(role -> services.addAll(role.internalServices()));
        return services;
    }
}
