package io.millrace.kafkaclients.deny;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.millrace.access.service.Effect;
import io.millrace.access.service.PublicServices;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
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
