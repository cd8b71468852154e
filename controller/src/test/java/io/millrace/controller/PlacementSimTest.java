package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.controller.PlacementWorld.Bug;
import io.millrace.testkit.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A cluster with uneven zones and disks grows while skewed streams are created, loses servers and a whole zone, and
 * drains a server.
 *
 * <p>The regular test has 20 servers. The long one simulates the largest clusters, whose figures are among the
 * published benchmarks.
 */
class PlacementSimTest {

    private static final long GB = 1_000_000_000;
    private static final double RATE_PER_SERVER = 10e6;

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void twentyServers(long seed) {
        new Scenario(seed, 20, 10_000, Bug.NONE).run();
    }

    @Tag("long")
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void aHundredServersWithAHundredThousandShards(long seed) {
        new Scenario(Seeds.shifted(seed), 100, 100_000, Bug.NONE).run();
    }

    @ParameterizedTest
    @CsvSource({
        "IGNORES_DISK_SIZES, disk",
        "FILLS_EMPTIEST_GROUPS, groups of a new stream",
        "NEVER_REPLACES, replicas on a dead server",
        "KEEPS_LEADERS, busiest server",
        "KEEPS_PARTITIONS, busiest server"
    })
    @Tag("planted-bugs")
    void plantedBugsAreFound(Bug bug, String check) {
        assertThatThrownBy(() -> new Scenario(1, 20, 10_000, bug).run())
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(check);
    }

    /** The only live server of a zone is drained, so its replicas have no place. */
    @Test
    void theZoneRuleHoldsWhenAZoneHasNoServerLeft() {
        PlacementWorld world = drainAZone(Bug.NONE);
        assertThat(world.imbalances())
                .anyMatch(text -> text.matches("Node n3 cannot be drained. Group \\d has no place.*"));
        assertThatThrownBy(() -> drainAZone(Bug.SHARES_ZONES)).hasMessageContaining("two replicas share a zone");
    }

    private static PlacementWorld drainAZone(Bug bug) {
        PlacementWorld world = new PlacementWorld(1, bug);
        List<ServerModel> servers = Stream.of("a", "b", "c", "a")
                .map(zone -> world.addServer(zone, 500 * GB))
                .toList();
        world.settle();
        world.drain(servers.get(2));
        world.settle();
        return world;
    }

    @Test
    void everyAddedServerLeadsAGroup() {
        PlacementWorld world = new PlacementWorld(1, Bug.NONE);
        for (int count = 1; count <= 12; count++) {
            world.addServer("zone-" + count % 3, 500 * GB);
            if (count >= 3) {
                world.settle();
                world.createStream(DoubleStream.generate(() -> 1e5).limit(count).toArray());
                world.settle();
                assertThat(world.servers.values())
                        .as("%d servers", count)
                        .allMatch(server -> world.ledRate(server) > 0);
            }
        }
    }

    @Test
    void oneTopicFollowsTheClusterAsItGrowsAndShrinks() {
        PlacementWorld world = withOneTopic(500_000);
        for (int size : List.of(4, 6, 9)) {
            grow(world, size);
            world.run(Duration.ofMinutes(2));
            assertThat(world.image().groups().values())
                    .hasSize(size)
                    .allMatch(group -> Math.abs(group.shardCount() - 36 / size) <= 1);
        }

        assertThat(world.moves)
                .as("replicas that were copied before the writes were spread")
                .isZero();

        world.servers.values().stream().skip(3).forEach(world::drain);
        world.settle();
        assertThat(world.image().groups().values())
                .hasSize(3)
                .allMatch(group -> Math.abs(group.shardCount() - 12) <= 1);

        grow(world, 10);
        world.settle();
        assertThat(world.image().groups().lastKey().value())
                .as("the number of a new group")
                .isEqualTo(10);
    }

    @Test
    void aPausedBalancerOnlyPlans() {
        PlacementWorld world = withOneTopic(500_000);
        world.pauseBalancer(true);
        grow(world, 4);
        world.settle();
        assertThat(world.partitionMoves).isZero();
        assertThat(world.plannedMoves()).hasSize(9);

        world.pauseBalancer(false);
        world.settle();
        assertThat(world.partitionMoves).isEqualTo(9);
    }

    @Test
    void aLightLoadStaysWhereItIs() {
        PlacementWorld world = withOneTopic(10_000);
        grow(world, 6);
        world.settle();
        assertThat(world.partitionMoves).isZero();
    }

    private static PlacementWorld withOneTopic(double ratePerPartition) {
        PlacementWorld world = new PlacementWorld(1, Bug.NONE);
        grow(world, 3);
        world.settle();
        world.createStream(
                DoubleStream.generate(() -> ratePerPartition).limit(36).toArray());
        world.settle();
        return world;
    }

    private static void grow(PlacementWorld world, int servers) {
        while (world.servers.size() < servers) {
            world.addServer("zone-" + world.servers.size() % 3, 500 * GB);
        }
    }

    private static final class Scenario {

        private final long seed;
        private final int servers;
        private final int shards;
        private final SplittableRandom random;
        private final PlacementWorld world;
        private int created;

        Scenario(long seed, int servers, int shards, Bug bug) {
            this.seed = seed;
            this.servers = servers;
            this.shards = shards;
            random = new SplittableRandom(-seed);
            world = new PlacementWorld(seed, bug);
        }

        void run() {
            growTo(servers * 6 / 10);
            createStreams(shards * 3 / 10);
            world.run(Duration.ofHours(1));
            growTo(servers);
            spreadExistingStreams();
            assertThat(world.createStream(new double[servers]))
                    .as("groups of a new stream")
                    .hasSize(servers);
            createStreams(shards - servers);
            world.run(Duration.ofHours(1));
            world.settle();
            assertBalanced();
            assertThat(world.mostParallelMoves).as("parallel moves").isGreaterThan(1);
            loseServers();
            loseAZone();
            exchangeAServer();
            assertBalanced();
            int changes = world.moves + world.transfers + world.partitionMoves;
            world.run(Duration.ofHours(1));
            assertThat(world.moves + world.transfers + world.partitionMoves)
                    .as("moves and transfers under a steady load")
                    .isEqualTo(changes);
        }

        /** The added servers are 40% of all, so that part of the load has to move. */
        private void spreadExistingStreams() {
            world.settle();
            DoubleSummaryStatistics rates =
                    running().mapToDouble(world::ledRate).summaryStatistics();
            double busiest = rates.getMax() / rates.getAverage();
            double moved = world.movedRate / rates.getSum();
            System.out.printf(
                    "seed %d: without new streams, busiest server %.2f of the mean; %d partitions with %.2f of the load moved%n",
                    seed, busiest, world.partitionMoves, moved);
            assertThat(busiest).as("writes of the busiest server after growth").isLessThan(1.2);
            assertThat(moved).as("the part of the load that has moved").isLessThan(0.6);
        }

        /** The zones have 40%, 35% and 25% of the servers, and a third of the disks are twice as large as the others. */
        private void growTo(int count) {
            while (world.servers.size() < count) {
                String zone = String.valueOf("abcabcabacbabcaabcab".charAt(world.servers.size() % 20));
                world.addServer(zone, random.nextInt(3) == 0 ? 600 * GB : 300 * GB);
            }
            world.run(Duration.ofMinutes(1));
        }

        /** Streams have 1 to 1,000 shards. The rates of streams, and of the shards in a stream, are log-normal. */
        private void createStreams(int total) {
            double meanRate = RATE_PER_SERVER * servers / shards;
            int batch = shards / 200;
            while (created < total) {
                int count =
                        Math.min(total - created, (int) Math.pow(Math.min(1000, 10 * servers), random.nextDouble()));
                double streamRate = meanRate * skewed();
                world.createStream(DoubleStream.generate(() -> Math.min(1e6, streamRate * skewed()))
                        .limit(count)
                        .toArray());
                if ((created + count) / batch > created / batch) {
                    world.run(Duration.ofSeconds(10));
                }
                created += count;
            }
        }

        /** Returns a log-normal factor whose mean is 1. */
        private double skewed() {
            return Math.exp(random.nextGaussian() - 0.5);
        }

        private void loseServers() {
            List<ServerModel> lost = new ArrayList<>();
            String zone = anyServer().zone;
            while (lost.size() < Math.max(1, servers / 25)) {
                ServerModel server = anyServer();
                if (server.zone.equals(zone)) {
                    server.running = false;
                    lost.add(server);
                }
            }
            double lostBytes = lost.stream().mapToDouble(world::storedBytes).sum();
            double copiedBefore = world.copiedBytes;
            world.run(Duration.ofMinutes(29));
            assertThat(lost)
                    .as("servers that may still return")
                    .allMatch(server -> world.replicasOn(server) == server.replicas.size());
            lost.forEach(server -> world.addServer(server.zone, server.diskBytes));
            world.settle();
            lost.forEach(server -> assertThat(world.replicasOn(server))
                    .as("replicas on a dead server")
                    .isZero());
            double copied = (world.copiedBytes - copiedBefore) / lostBytes;
            System.out.printf("seed %d: %.2f bytes copied for each byte on a dead server%n", seed, copied);
            assertThat(copied).as("bytes copied for each byte that was lost").isLessThan(2);
        }

        /** One server of the zone returns early, and the others one by one. */
        private void loseAZone() {
            String zone = anyServer().zone;
            List<ServerModel> lost =
                    running().filter(server -> server.zone.equals(zone)).toList();
            int moves = world.moves;
            lost.forEach(server -> server.running = false);
            world.run(Duration.ofMinutes(40));
            assertThat(world.imbalances()).anyMatch(text -> text.contains("all nodes of zone " + zone + " are silent"));
            lost.get(0).running = true;
            world.run(Duration.ofMinutes(10));
            for (ServerModel server : lost) {
                server.running = true;
                world.run(Duration.ofSeconds(10));
            }
            world.settle();
            assertThat(world.moves).as("moves during and after a zone outage").isEqualTo(moves);
        }

        private void exchangeAServer() {
            ServerModel old = anyServer();
            world.drain(old);
            world.addServer(old.zone, old.diskBytes);
            world.settle();
            assertThat(world.replicasOn(old)).as("replicas on a drained server").isZero();
            old.running = false;
        }

        private void assertBalanced() {
            DoubleSummaryStatistics rates =
                    running().mapToDouble(world::ledRate).summaryStatistics();
            double busiest = rates.getMax() / rates.getAverage();
            double fullest =
                    running().mapToDouble(this::fillRelativeToZone).max().orElseThrow();
            System.out.printf(
                    "seed %d: busiest server %.2f of the mean, fullest disk %.2f of its zone, %d moves, at most %d at once%n",
                    seed, busiest, fullest, world.moves, world.mostParallelMoves);
            assertThat(busiest)
                    .as("writes of the busiest server relative to the mean")
                    .isLessThan(1.2);
            assertThat(fullest).as("the fullest disk relative to its zone").isLessThan(1.6);
            assertThat(running()).as("replicas on a server").allMatch(server -> world.replicasOn(server) <= 8);
        }

        private double fillRelativeToZone(ServerModel server) {
            List<ServerModel> zone =
                    running().filter(other -> other.zone.equals(server.zone)).toList();
            return world.fill(server)
                    * zone.stream().mapToDouble(other -> other.diskBytes).sum()
                    / zone.stream().mapToDouble(world::storedBytes).sum();
        }

        private Stream<ServerModel> running() {
            return world.servers.values().stream().filter(server -> server.running);
        }

        private ServerModel anyServer() {
            List<ServerModel> running = running().toList();
            return running.get(random.nextInt(running.size()));
        }
    }
}
