package io.millrace.node.job.tier;

import static io.millrace.node.job.tier.TieredWorld.UID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.job.tier.FaultyStore.Fault;
import io.millrace.node.job.tier.TieredWorld.Seen;
import io.millrace.node.job.tier.TieredWorld.Server;
import io.millrace.node.reader.Page;
import io.millrace.node.replica.Commands;
import io.millrace.node.replica.ReplicaRig;
import io.millrace.node.rig.StorageEvent;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.TierTotalsRow;
import io.millrace.testkit.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tiers a shard with a store that fails, stalls and loses responses, while the leader changes between any two steps. The
 * replicas pack their blocks and lose power. */
class TierSimTest {
    private static final int SEEDS = Seeds.count("tier.seeds", 1, 3);
    private static final int STEPS = 250;

    @TempDir
    Path directory;

    private final Set<StorageEvent> events = EnumSet.noneOf(StorageEvent.class);

    enum Bug {
        EVICTS_WHAT_IS_NOT_UPLOADED,
        DOES_NOT_READ_BACK,
        FORGETS_AN_OBJECT_THAT_WAS_NOT_DELETED
    }

    @Test
    void everyRecordReadsBackAndExpiryEmptiesTheBucket() {
        for (int seed = Seeds.shifted(0); seed < Seeds.shifted(SEEDS); seed++) {
            simulate(seed, null);
        }
        assertThat(events).containsAll(StorageEvent.BASIC).contains(StorageEvent.PACK_RETIRED);
    }

    @ParameterizedTest
    @EnumSource(Bug.class)
    @Tag("planted-bugs")
    @Tag("long")
    void aPlantedBugIsCaught(Bug bug) {
        assertThatThrownBy(() -> IntStream.range(0, 20).forEach(seed -> simulate(seed, bug)))
                .isInstanceOf(AssertionError.class)
                .cause()
                .hasStackTraceContaining(
                        switch (bug) {
                            case EVICTS_WHAT_IS_NOT_UPLOADED -> "no other storage";
                            case DOES_NOT_READ_BACK -> "corrupt";
                            case FORGETS_AN_OBJECT_THAT_WAS_NOT_DELETED -> "the bucket";
                        });
    }

    private void simulate(int seed, Bug bug) {
        try (TieredWorld world = new TieredWorld(directory.resolve("seed" + seed), 3, 4000, ReplicaRig.GROUP, seed)) {
            new Run(world, seed, bug).run();
            world.servers.forEach(server -> events.addAll(server.disk.events));
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("Seed " + seed + " failed.", e);
        }
    }

    private static final class Run {
        private final TieredWorld world;
        private final Random random;
        private final boolean encrypted;
        private final Bug bug;
        private boolean calm;
        private boolean interrupting;
        private int erasures;
        private int evictedReads;

        Run(TieredWorld world, int seed, Bug bug) {
            this.world = world;
            this.bug = bug;
            random = new Random(seed);
            encrypted = seed % 3 == 2;
            world.readsBack = bug != Bug.DOES_NOT_READ_BACK;
            world.store.hidesFailedDeletions = bug == Bug.FORGETS_AN_OBJECT_THAT_WAS_NOT_DELETED;
            world.store.faults = () ->
                    calm || random.nextInt(7) > 0 ? Fault.NONE : Fault.values()[random.nextInt(Fault.values().length)];
            world.store.between = this::interrupt;
            world.beforeLog = command -> {
                interrupt();
                return planted(command);
            };
            world.afterLog = () -> {
                interrupt();
                if (!calm && random.nextInt(15) == 0) {
                    throw new MillraceException(ErrorCode.OUTCOME_UNKNOWN, "The response was lost.");
                }
            };
        }

        private GroupCommand planted(GroupCommand command) {
            return bug == Bug.EVICTS_WHAT_IS_NOT_UPLOADED && command.hasEvictShards()
                    ? Commands.evict(UID, world.offsets().end())
                    : command;
        }

        /** Freezes the node that is at work, while another one leads and works. */
        private void interrupt() {
            if (!calm && !interrupting && random.nextInt(25) == 0) {
                interrupting = true;
                world.lead((world.leader + 1 + random.nextInt(2)) % 3);
                append();
                world.leader().tier.run();
                interrupting = false;
            }
        }

        void run() {
            if (encrypted) {
                world.encrypt();
            }
            for (int step = 0; step < STEPS; step++) {
                step();
                if (step % 40 == 25) {
                    append();
                    world.crash(world.leader);
                } else if (step % 2 == 0) {
                    world.servers.get(step % 3).disk.work();
                }
            }
            calm = true;
            world.store.finishStalled();
            world.tierAll();
            assertThat(world.offsets().local())
                    .as("the local offset")
                    .isEqualTo(world.offsets().end());
            for (Server server : world.servers) {
                assertThat(server.read(0)).containsExactlyElementsOf(world.expected.values());
                assertThat(server.tier.problems()).isEmpty();
            }
            assertThat(evictedReads).as("reads of evicted records").isPositive();
            assertThat(world.bucketContains("value-"))
                    .as("plain text in objects")
                    .isEqualTo(!encrypted);
            if (random.nextBoolean()) {
                world.env.advance(TieredWorld.RETENTION);
                world.expire(TieredWorld.RETENTION);
                assertThat(world.expected).isEmpty();
            } else {
                world.commit(Commands.drop(UID));
            }
            world.run(Duration.ofMinutes(1));
            world.run(TieredWorld.DELETE_AFTER);
            assertThat(world.objectKeys()).as("the bucket").isEmpty();
            assertThat(world.rows()).isEmpty();
            assertThat(world.leader().replica.tier().totals()).isEqualTo(TierTotalsRow.getDefaultInstance());
        }

        private void step() {
            int choice = random.nextInt(100);
            if (choice < 40) {
                append();
            } else if (choice < 68) {
                // A write that stalls for longer than tier.delete-after would leave an object without a row.
                world.store.finishStalled();
                world.run(Duration.ofSeconds(random.nextInt(400)));
            } else if (choice < 88) {
                read(world.servers.get(random.nextInt(3)));
            } else if (choice < 91) {
                world.expire(Duration.ofMinutes(50));
            } else if (choice < 94) {
                world.diskFill = random.nextBoolean() ? 0 : 0.7 + random.nextDouble() / 5;
            } else if (choice < 97) {
                world.servers.get(random.nextInt(3)).catchUp();
            } else if (bug == null) {
                erase();
            }
        }

        private void append() {
            String[] records = new String[1 + random.nextInt(6)];
            Arrays.setAll(
                    records, i -> key(erasures + random.nextInt(8)) + "=value-" + "x".repeat(random.nextInt(200)));
            long timestamp = world.now() - random.nextInt(1_000_000);
            if (random.nextInt(10) == 0) {
                world.appendAborted(timestamp, records);
            } else {
                world.append(timestamp, records);
            }
        }

        private static String key(int number) {
            return "<key " + number + ">";
        }

        /** The erasure is repeated until it succeeds, as its client does. */
        private void erase() {
            String key = key(erasures++);
            for (int attempt = 0; ; attempt++) {
                calm = attempt >= 3;
                try {
                    world.store.finishStalled();
                    world.erase(key, false);
                    break;
                } catch (CompletionException | MillraceException e) {
                    if (calm) {
                        throw e;
                    }
                }
            }
            calm = false;
            assertThat(world.bucketContains(key))
                    .as("an erased key in the bucket")
                    .isFalse();
            world.servers.forEach(Server::catchUp);
        }

        /** A read may fail while the store does, but what it returns is right and complete. */
        private void read(Server server) {
            server.catchUp();
            if (world.expected.isEmpty()) {
                return;
            }
            Seen wanted = List.copyOf(world.expected.values()).get(random.nextInt(world.expected.size()));
            interrupting = true;
            try {
                Page page =
                        server.page(wanted.offset(), 1 + random.nextInt(3000)).join();
                assertThat(TieredWorld.records(page))
                        .startsWith(wanted)
                        .containsExactlyElementsOf(world.expected
                                .subMap(wanted.offset(), page.next())
                                .values());
                evictedReads += wanted.offset() < world.offsets().local() ? 1 : 0;

                long byArrival = server.reader
                        .seek(server.replica, UID, wanted.arrivalMillis())
                        .join();
                assertThat(world.expected.ceilingEntry(byArrival).getValue())
                        .isEqualTo(world.expected.values().stream()
                                .filter(it -> it.arrivalMillis() >= wanted.arrivalMillis())
                                .findFirst()
                                .orElseThrow());
                assertThat(server.reader
                                .positions()
                                .skipOlder(server.replica, UID, world.offsets().first(), wanted.timestampMillis())
                                .join())
                        .isLessThanOrEqualTo(wanted.offset());
            } catch (CompletionException e) {
                assertThat(e.getCause()).hasMessageContaining("the store did not respond");
                assertThat(((MillraceException) e.getCause()).code()).isEqualTo(ErrorCode.UNAVAILABLE);
            } finally {
                interrupting = false;
            }
        }
    }
}
