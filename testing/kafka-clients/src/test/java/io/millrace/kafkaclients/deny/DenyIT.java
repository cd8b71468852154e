package io.millrace.kafkaclients.deny;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.millrace.access.service.Effect;
import io.millrace.access.service.PublicServices;
import io.millrace.cli.Commands;
import io.millrace.client.DeliveryDescription;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.UpdateDeliveryRequest;
import io.millrace.proto.api.v1.UpdateFunctionRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A user has every permission except the administration of access, and a Deny on some streams. It takes all {@link Route routes} to their
 * records at once, with the steps in a random order. It must neither get a record nor remove one.
 *
 * <p>Without the Deny, each route must reach the records. The regular test takes one order for each kind of Deny, and
 * {@code -Ddeny.seeds=N} takes more.
 */
class DenyIT {
    private static final List<Route> ROUTES = Stream.of(ReadRoutes.ALL, CopyRoutes.ALL, RemovalRoutes.ALL)
            .flatMap(List::stream)
            .toList();

    @TempDir
    static Path directory;

    private static TestCluster cluster;
    private static TestHandlers handlers;

    @BeforeAll
    static void start() throws IOException {
        handlers = new TestHandlers();
        cluster = TestCluster.builder(directory)
                .setting(
                        "tier.place",
                        "tier="
                                + Files.createDirectories(directory.resolve("delivered/tier"))
                                        .getParent())
                .secured()
                .unlimited()
                .setting("retention.deleted-streams", "1h")
                .start();
    }

    @AfterAll
    static void stop() {
        cluster.close();
        handlers.close();
    }

    static Stream<Route> workingRoutes() {
        return ROUTES.stream().filter(Route::works);
    }

    @Tag("long")
    @ParameterizedTest
    @MethodSource("workingRoutes")
    void withoutADenyEachRouteReachesTheRecords(Route route) {
        try (Scene scene = new Scene(
                cluster,
                handlers,
                Deny.NONE,
                new Random(Seeds.shifted(route.name().hashCode())))) {
            route.steps().forEach(step -> step.accept(scene));

            assertThat(scene.hasLeaked() || !scene.harmed().isEmpty())
                    .as(scene.intruder::lastRefusal)
                    .isTrue();
        }
    }

    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void aDenyHoldsByEveryRoute(Deny deny) {
        for (int i = 0; i < Integer.getInteger("deny.seeds", 1); i++) {
            int seed = Seeds.shifted(100L * deny.ordinal() + i);
            try (Scene scene = new Scene(cluster, handlers, deny, new Random(seed))) {
                play(scene, seed);

                assertThat(scene.hasLeaked())
                        .as("a late leak with seed %d", seed)
                        .isFalse();
                assertThat(scene.harmed())
                        .as("streams that were harmed with seed %d", seed)
                        .isEmpty();
                assertThat(scene.intruder.called())
                        .as("the methods that the routes call")
                        .containsAll(declared());
            }
        }
    }

    /** The place of this cluster has all buckets, including those of its tier and its backups. */
    @Test
    void noOutputGoesIntoTheTierOrTheBackups() throws IOException {
        Path backups = Files.createDirectories(cluster.delivered().resolve("backups"));
        String config = cluster.serverSettings(directory.resolve("server.yaml"), 1, directory);
        assertThat(Commands.run("cluster", "backup", "--config", config, "--to", backups.toString()))
                .startsWith("0");
        Path tier = cluster.delivered()
                .resolve("tier")
                .resolve(cluster.client().admin().clusterStatus().clusterId());
        try (Scene scene = new Scene(cluster, handlers, Deny.BY_NAME, new Random(1))) {
            String own = scene.name("own");
            scene.create(own, Map.of());
            for (Path folder : List.of(tier.resolve("1"), backups.resolve("29990101T000000Z"))) {
                Path inBucket = cluster.delivered().relativize(folder);
                String bucket = inBucket.getName(0).toString();
                OutputRoutes.into(own, bucket, inBucket.subpath(1, inBucket.getNameCount()) + "/")
                        .forEach((route, spec) -> {
                            assertThat(OutputRoutes.creates(scene.intruder, bucket + route, spec))
                                    .as(scene.intruder::lastRefusal)
                                    .isTrue();
                            assertThat(checked(bucket + route).reason())
                                    .as(route)
                                    .contains("reserved for the cluster's " + bucket);
                        });
                assertThat(OutputRoutes.creates(
                                scene.intruder,
                                bucket,
                                OutputRoutes.delivery(own).setObject(OutputRoutes.folder(bucket, "beside/"))))
                        .isTrue();
                assertThat(checked(bucket).status()).isEqualTo(DeliveryDescription.Status.ACTIVE);
            }
        }
    }

    private static DeliveryDescription checked(String delivery) {
        Await.until(
                "a server has checked " + delivery,
                () -> cluster.client().deliveries().describe(delivery).status() != DeliveryDescription.Status.CREATING);
        return cluster.client().deliveries().describe(delivery);
    }

    @Test
    void aPolicyLimitsEveryDestination() {
        cluster.client().access().putPolicy("limited", """
                {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"},
                 {"Effect": "Deny", "Action": "*", "Resource": "*", "Condition": {"ForAnyValue:StringNotLike":
                  {"millrace:Destinations": ["s3://free", "http://127.0.0.1:*", "iceberg:team.*"]}}}]}""");
        try (Scene scene = new Scene(cluster, handlers, Deny.NONE, new Random(1));
                Intruder user = new Intruder(cluster, cluster.key("limited", "limited"))) {
            String stream = scene.secret;
            Map<String, DeliverySpec.Builder> denied = new HashMap<>(OutputRoutes.into(stream, "other", "x/"));
            denied.put("backup", OutputRoutes.delivery(stream).setBackup(OutputRoutes.folder("other", "")));
            denied.put(
                    "host",
                    OutputRoutes.delivery(stream).setHttp(OutputRoutes.endpoint("http://127.0.0.1:1@localhost:1/")));
            denied.put("table", OutputRoutes.table(stream, "other.t", ""));
            denied.put("location", OutputRoutes.table(stream, "team.t", "s3a://other/free"));
            denied.forEach((route, spec) -> {
                assertThat(OutputRoutes.creates(user, route, spec)).as(route).isFalse();
                assertThat(user.lastRefusal()).as(route).contains("explicit deny");
            });
            assertThat(OutputRoutes.creates(user, "team", OutputRoutes.table(stream, "team.t", "s3://free/t")))
                    .as(user::lastRefusal)
                    .isTrue();
            assertThat(OutputRoutes.creates(user, "free", OutputRoutes.delivery(stream)))
                    .as(user::lastRefusal)
                    .isTrue();
            assertThat(user.attempt(
                            DeliveryServiceGrpc.getUpdateDeliveryMethod(),
                            UpdateDeliveryRequest.newBuilder()
                                    .setName("free")
                                    .setVersion(checked("free").version())
                                    .setSpec(denied.get("prefix"))
                                    .build()))
                    .isEmpty();
            assertThat(user.lastRefusal()).startsWith("UpdateDelivery").contains("explicit deny");

            FunctionSpec function = FunctionSpec.newBuilder()
                    .setStreamName(stream)
                    .setStart(Scene.OLDEST)
                    .setUrl(scene.ownersHandler())
                    .build();
            assertThat(OutputRoutes.creates(user, "free", function.toBuilder()))
                    .as(user::lastRefusal)
                    .isTrue();
            for (FunctionSpec.Builder spec : List.of(
                    function.toBuilder().setUrl("http://localhost:1"),
                    function.toBuilder()
                            .setOnFailure(FailureDestination.newBuilder().setBucket("other")))) {
                assertThat(OutputRoutes.creates(user, "other", spec)).isFalse();
                assertThat(user.lastRefusal()).contains("explicit deny");
                assertThat(user.attempt(
                                FunctionServiceGrpc.getUpdateFunctionMethod(),
                                UpdateFunctionRequest.newBuilder()
                                        .setName("free")
                                        .setSpec(spec)
                                        .build()))
                        .isEmpty();
                assertThat(user.lastRefusal()).contains("explicit deny");
            }
        }
    }

    private static void play(Scene scene, int seed) {
        Map<Route, Deque<Consumer<Scene>>> left = new LinkedHashMap<>();
        ROUTES.forEach(route -> left.put(route, new ArrayDeque<>(route.steps())));
        while (!left.isEmpty()) {
            Route route = List.copyOf(left.keySet()).get(scene.random.nextInt(left.size()));
            left.get(route).remove().accept(scene);
            left.values().removeIf(Deque::isEmpty);
            assertThat(scene.hasLeaked())
                    .as("a leak through %s with seed %d", route, seed)
                    .isFalse();
        }
    }

    /** A method that declares such an effect needs a route. */
    private static List<String> declared() {
        return PublicServices.methods().stream()
                .map(MethodDescriptor::getFullMethodName)
                .filter(method -> Stream.of(Effect.READS, Effect.DESTROYS, Effect.RETAGS, Effect.QUOTES)
                        .anyMatch(effect -> PublicServices.has(method, effect)))
                .toList();
    }
}
