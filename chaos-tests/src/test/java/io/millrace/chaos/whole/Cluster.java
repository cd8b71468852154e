package io.millrace.chaos.whole;

import io.millrace.chaos.check.Coverage;
import io.millrace.client.ClusterDescription;
import io.millrace.client.MillraceClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** Three controllers, and the servers that join and leave them. One thread changes the members. */
final class Cluster implements AutoCloseable {
    private final Services services;
    private final int replicaGroups;
    private final Waits waits;
    private final List<Server> controllers;
    private final List<Server> known = new ArrayList<>();
    private final List<Server> members = new CopyOnWriteArrayList<>();
    private volatile MillraceClient client;

    Cluster(Services services, int replicaGroups, Waits waits) {
        this.services = services;
        this.replicaGroups = replicaGroups;
        this.waits = waits;
        controllers = List.of(add(), add(), add());
        client = connect();
    }

    private Server add() {
        Server server = new Server("server-" + (known.size() + 1), known.size() % 3 + 1, services.directory());
        known.add(server);
        members.add(server);
        return server;
    }

    private MillraceClient connect() {
        return MillraceClient.builder().endpoint(endpoints()).plaintext().build();
    }

    /** Returns the client, which a restore replaces. */
    MillraceClient client() {
        return client;
    }

    List<Server> controllers() {
        return controllers;
    }

    List<Server> members() {
        return List.copyOf(members);
    }

    /** Returns what all present and former members have done to their files. */
    Coverage coverage() {
        return Coverage.of(known.stream().flatMap(Server::logLines));
    }

    String endpoints() {
        return controllers.stream().map(Server::endpoint).collect(Collectors.joining(","));
    }

    /** Returns settings with which Kafka clients move on during a fault, and notice new partitions. */
    Map<String, Object> kafkaSettings() {
        Map<String, Object> settings = new HashMap<>();
        settings.put(
                "bootstrap.servers", controllers.stream().map(Server::broker).toList());
        settings.put("request.timeout.ms", 10_000);
        settings.put("metadata.max.age.ms", 5000);
        settings.put("retry.backoff.ms", 300);
        return settings;
    }

    /** Starts the controllers, with the class path of a release if one is given. */
    void launch(Optional<String> release) throws IOException {
        for (Server server : controllers) {
            configure(server, release.isPresent() ? services.releasedSettings() : services.settings());
            release.ifPresentOrElse(classPath -> server.launch(List.of("-cp", classPath)), server::launch);
        }
    }

    private void configure(Server server, Map<String, String> shared) throws IOException {
        Map<String, String> settings = new HashMap<>(shared);
        settings.put(
                "cluster.controllers",
                controllers.stream().map(Server::asController).collect(Collectors.joining("', '", "['", "']")));
        settings.put("cluster.groups-per-three-nodes", String.valueOf(replicaGroups));
        if (!controllers.contains(server)) {
            settings.put("roles", "[node, gateway, delivery]");
        }
        server.configure(settings);
        if (services.disks().isPresent()) {
            services.disks().get().equip(server);
        }
    }

    void awaitHealthy() {
        members.forEach(server -> server.awaitReady(waits));
        waits.untilNone("no replica moves", () -> client.operations().nodes().moves());
        // During an upgrade, the status may name features that wait for its end.
        waits.untilNone(
                "the cluster is healthy",
                () -> client.admin().clusterStatus().problems().stream()
                        .filter(problem -> !problem.contains("finalize-upgrade"))
                        .toList());
    }

    void awaitDispensable(Server server) {
        waits.untilNone(server.id() + " can stop", () -> client.operations().objectionsToStopping(server.id()));
    }

    void upgrade(Server server) throws IOException {
        awaitDispensable(server);
        server.stop();
        configure(server, services.settings());
        server.launch();
        awaitHealthy();
    }

    void join() throws IOException {
        Server server = add();
        configure(server, services.settings());
        server.launch();
        server.awaitReady(waits);
        waits.until(server.id() + " holds a replica", () -> replicas(server).orElse(0) > 0);
    }

    /** Drains and removes the server that joined last. */
    void leave() {
        Server server = members.remove(controllers.size());
        waits.accepted(server.id() + " is draining", () -> client.operations().drain(server.id()));
        waits.until(
                server.id() + " is empty",
                () -> replicas(server).orElseThrow() == 0
                        && client.operations().nodes().moves().isEmpty());
        server.stop();
        waits.accepted(server.id() + " is removed", () -> {
            if (replicas(server).isPresent()) {
                client.operations().remove(server.id());
            }
        });
    }

    private Optional<Integer> replicas(Server server) {
        return client.admin().clusterStatus().nodes().stream()
                .filter(node -> node.id().equals(server.id()))
                .map(ClusterDescription.Node::replicas)
                .findFirst();
    }

    /** Destroys all servers. The new members are the controllers and the named servers, empty and not started. */
    void replaceWith(Set<String> ids) throws IOException {
        close();
        members.clear();
        for (Server server : known) {
            server.loseDisk();
            if (controllers.contains(server) || ids.contains(server.id())) {
                members.add(server);
            }
        }
        client = connect();
    }

    @Override
    public void close() {
        known.forEach(Server::kill);
        client.close();
    }
}
