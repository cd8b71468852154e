package io.millrace.simulation.removal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.removal.RemovalRules;
import io.millrace.controller.balance.command.BalanceCommands;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.undelete.command.UndeleteCommands;
import io.millrace.node.rig.StorageEvent;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Deletes the topics of a {@link RemovalWorld} during moves, backups, erasures and open transactions, and brings them back. */
class UndeleteSimTest {
    private static final List<String> TOPICS = List.of(Ledger.TIERED, Ledger.COMPACTED);

    @TempDir
    Path directory;

    private final Set<StorageEvent> events = EnumSet.noneOf(StorageEvent.class);

    @Test
    void everyRecordComesBack() throws IOException {
        run(UndeleteCommands::keeping);
        assertThat(events).containsAll(StorageEvent.BASIC);
    }

    @Test
    @Tag("planted-bugs")
    void aDeletionThatKeepsNothingIsFound() {
        assertThatThrownBy(() -> run(UnaryOperator.identity())).hasMessageContaining("topics that are back");
    }

    private void run(UnaryOperator<MetadataEntry> keeping) throws IOException {
        for (int seed = Seeds.shifted(1); seed <= Seeds.shifted(Seeds.count("undelete.seeds", 1, 1)); seed++) {
            Random random = new Random(seed);
            try (RemovalWorld world =
                    new RemovalWorld(seed, RemovalRules.STANDARD, directory.resolve("seed-" + seed))) {
                for (int round = 0; round < 5; round++) {
                    round(world, random, keeping);
                }
                events.addAll(world.cluster.events());
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("Seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    private static void round(RemovalWorld world, Random random, UnaryOperator<MetadataEntry> keeping)
            throws IOException {
        SimulatedCluster cluster = world.cluster;
        Ledger.Partition partition = world.ledger.partitions.get(random.nextInt(3));
        IntStream.range(0, random.nextInt(60)).forEach(second -> world.tick());
        cluster.diskFill = 0;
        world.ledger.write(partition, true, "<open>");
        cluster.commit(BalanceCommands.move(
                world.ledger.view(partition).streamUid(),
                partition.number(),
                3 - world.ledger.shard(partition).group().value()));
        // The backup copies the metadata twice before its first group, and restores the second copy.
        AtomicInteger pauses = new AtomicInteger();
        world.backups.meanwhile = () -> {
            if (pauses.incrementAndGet() == 3) {
                TOPICS.forEach(topic -> cluster.commit(keeping.apply(MetadataCommands.deleteStream(topic, true))));
            }
        };
        SimulatedBackups.Taken backup = world.backups.take(false);
        cluster.runProcesses();
        assertThat(cluster.image().visibleStreams()).isEmpty();
        world.ledger.endTransaction(random.nextBoolean());
        for (int second = 1 + random.nextInt(60); second > 0; second--) {
            world.drive();
            cluster.env.runFor(Duration.ofSeconds(1));
        }
        // Neither the packer nor a crash may take the records of a deleted topic.
        cluster.workOnAStore();
        if (cluster.disks.nextInt(2) == 0) {
            world.crash(SimulatedCluster.NODES.get(0));
        }
        TOPICS.forEach(topic -> cluster.commit(UndeleteCommands.undelete(topic, 0, "")));
        assertThat(cluster.image().streams()).as("topics that are back").containsOnlyKeys(TOPICS);
        world.ledger.check(cluster, world.ledger.now(), "the cluster");
        world.backups.rehearse(backup, cluster.tier);
    }
}
