package io.millrace.client.internal.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.fake.FakeCluster;
import io.millrace.client.internal.map.ShardMapFollower;
import io.millrace.client.internal.net.ClientChannels;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which replica a client in a zone reads from. The leader is a:1. */
class RouteTest {

    private final FakeCluster cluster = new FakeCluster("orders", 1, "a:1", "b:1", "c:1");
    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final List<AutoCloseable> opened = new ArrayList<>(List.of(cluster));
    private final List<MillraceException> lastingFailures = new ArrayList<>();

    private Route routeIn(String zone) {
        ClientChannels channels =
                new ClientChannels(cluster.endpoints(), cluster::connect, env.time(), Optional.of(zone));
        ShardMapFollower maps = new ShardMapFollower("orders", channels, env, Runnable::run);
        opened.addAll(0, List.of(maps, channels));
        maps.start();
        maps.first().join();
        return new Route(0, maps, channels, env, lastingFailures::add);
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable part : opened) {
            part.close();
        }
    }

    @Test
    void prefersTheReplicaInItsZoneToTheLeader() {
        Route route = routeIn("zone-c");
        assertThat(route.choose()).isEqualTo("c:1");
        assertThat(route.prefersAnother()).isFalse();
    }

    @Test
    void aFailureThatLastsIsReportedAlthoughItIsRetried() {
        Route route = routeIn("zone-x");
        MillraceException away = new MillraceException(ErrorCode.UNAVAILABLE, "away");
        for (int failures = 1; failures < 10; failures++) {
            assertThat(route.choose()).isNotEmpty();
            assertThat(route.failed(away)).isEqualTo(Route.Next.RETRY);
        }
        assertThat(lastingFailures).containsExactly(away, away);
    }

    @Test
    void aZoneWithoutAReplicaReadsFromTheLeader() {
        assertThat(routeIn("zone-x").choose()).isEqualTo("a:1");
    }

    @Test
    void leavesAReplicaThatKeepsFailingAndReturnsLater() {
        Route route = routeIn("zone-c");
        for (int i = 0; i < 3; i++) {
            assertThat(route.choose()).isEqualTo("c:1");
            route.failed(new MillraceException(ErrorCode.OVERLOADED, "The server is busy."));
        }
        assertThat(route.choose()).isEqualTo("a:1");
        route.succeeded(true);
        env.runFor(Duration.ofSeconds(29));
        assertThat(route.prefersAnother()).isFalse();
        env.runFor(Duration.ofSeconds(1));
        assertThat(route.prefersAnother()).isTrue();
        assertThat(route.choose()).isEqualTo("c:1");
    }

    @ParameterizedTest
    @CsvSource({"zone-c, c:1", "zone-x, a:1"})
    void leavesAReplicaThatRespondsWithoutProgressAndReturnsLater(String zone, String cutOff) {
        Route route = routeIn(zone);
        assertThat(route.choose()).isEqualTo(cutOff);
        route.succeeded(false);
        env.runFor(Duration.ofSeconds(9));
        route.succeeded(false);
        assertThat(route.prefersAnother()).isFalse();

        env.runFor(Duration.ofSeconds(1));
        route.succeeded(false);
        assertThat(route.prefersAnother()).isTrue();
        assertThat(route.choose()).isNotEqualTo(cutOff);
        assertThat(route.prefersAnother()).isFalse();

        route.succeeded(true);
        env.runFor(Duration.ofMinutes(1));
        assertThat(route.choose()).isEqualTo(cutOff);
        route.succeeded(false);
        assertThat(route.choose()).as("after one more empty page").isNotEqualTo(cutOff);
    }

    @Test
    void occasionalEmptyPagesAreNoReasonToLeave() {
        Route route = routeIn("zone-c");
        for (int i = 0; i < 6; i++) {
            assertThat(route.choose()).isEqualTo("c:1");
            route.succeeded(i % 2 == 0);
            env.runFor(Duration.ofSeconds(20));
        }
    }

    @Test
    void triesEveryReplicaWhileNoneKnowsALeader() {
        Route route = routeIn("zone-x");
        List<String> tried = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            tried.add(route.choose());
            assertThat(route.failed(new MillraceException(ErrorCode.NO_LEADER, "There is no leader.")))
                    .isEqualTo(Route.Next.RETRY);
            env.runFor(Duration.ofSeconds(5));
        }
        assertThat(tried).containsOnly("a:1", "b:1", "c:1");
    }

    @Test
    void throttlingIsNoReasonToLeaveTheZone() {
        Route route = routeIn("zone-c");
        for (int i = 0; i < 5; i++) {
            assertThat(route.choose()).isEqualTo("c:1");
            route.failed(new MillraceException(ErrorCode.THROUGHPUT_EXCEEDED, "Rate exceeded."));
        }
    }

    @Test
    void aReplicaWithoutAKeyEndsTheReadOnlyIfTheLeaderLacksItToo() {
        Route route = routeIn("zone-c");
        MillraceException noKey = new MillraceException(ErrorCode.KEY_DISABLED, "The key is disabled.");
        assertThat(route.choose()).isEqualTo("c:1");
        assertThat(route.failed(noKey)).isEqualTo(Route.Next.RETRY);
        assertThat(route.choose()).isEqualTo("a:1");
        assertThat(route.failed(noKey)).isEqualTo(Route.Next.FAIL);
    }
}
