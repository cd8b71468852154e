package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Throwables;
import io.millrace.client.ConsumerRecord;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.delivery.destination.Mark;
import io.millrace.testkit.SeedSearch;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointException;
import io.millrace.workers.http.EndpointRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.iceberg.TableProperties;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Three servers deliver to one table. Before and after each call to the catalog, the store and the consumer group, a server may
 * fail, crash, or freeze while everything else goes on. Commits arrive late or twice, leases move, clocks differ, shards end and
 * expire, another engine compacts the table, and the cluster is restored. Each record must end up in the table or in the error
 * output exactly once, and the cleanup must delete exactly the unused files. With a primary key, the table must equal a map of the
 * keys, and no commit may take a key back. The servers merge files all the while.
 */
class IcebergSimTest {

    private static final int SEEDS = Seeds.count("iceberg.seeds", 2, 8);
    /** The search ends at the first seed that finds the bug, and every change of the writer moves that seed. */
    private static final int MAX_SEEDS_FOR_A_BUG = 64;

    private static final int STEPS = 500;
    private static final int SERVERS = 3;
    /** The hash of the delivery's ID, with which the UUIDs of its manifests begin. */
    private static final String OWN_MANIFESTS =
            HexFormat.of().formatHex(MessageDigests.sha256().digest("d-1".getBytes(StandardCharsets.UTF_8)), 0, 4)
                    + "-";

    private static final ObjectMapper JSON = new ObjectMapper();

    enum Bug {
        NONE,
        /** After a conflict, the commit is repeated without a look at the properties, as in Iceberg's own transactions. */
        OLD_PROPERTIES,
        /** Checkpoints are stored although a commit has no response. */
        EARLY_CHECKPOINT
    }

    /** What must have happened before a run ends. */
    private enum Happening {
        COMMIT_DURING_A_FREEZE,
        LOST_RESPONSE,
        RESHARD,
        RESTORE,
        MERGE,
        FOREIGN_REWRITE,
        CLEANUP
    }

    /** @param isKeyed whether the records are changes to rows */
    private record Kind(boolean isKeyed, int formatVersion) {}

    @Test
    void eachRecordIsDeliveredOnce() {
        assertThat(firstFailure(Bug.NONE, new Kind(false, 2))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void aTableWithAKeyEqualsAMapOfTheKeys(int formatVersion) {
        assertThat(firstFailure(Bug.NONE, new Kind(true, formatVersion))).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("planted-bugs")
    void plantedBugsAreFound(Bug bug) {
        assertThat(firstFailure(bug, new Kind(false, 2))).isPresent();
    }

    private static Optional<String> firstFailure(Bug bug, Kind kind) {
        return SeedSearch.firstFailure(Seeds.shifted(1), bug == Bug.NONE ? SEEDS : MAX_SEEDS_FOR_A_BUG, seed -> {
            try {
                new World(seed, bug, kind).run();
                return Optional.empty();
            } catch (AssertionError | RuntimeException e) {
                return Optional.of("seed " + seed + ": " + Throwables.getStackTraceAsString(e));
            }
        });
    }

    private static final class Shard {
        final int number;
        final List<ConsumerRecord> records = new ArrayList<>();
        long nextOffset;
        /** Where the last restore has continued. */
        long restoredOffset = Long.MAX_VALUE;
        /** The number of records before the checkpoint. */
        int checkpoint;

        boolean isClosed;

        @Nullable Holder holder;

        /** Each restore has continued in another of the sections into which the offsets are divided. */
        final Set<Long> sections = new HashSet<>();

        /** With a primary key, the shard whose keys it has taken over. */
        final @Nullable Shard parent;

        /** The number of its first ancestor, which names its keys. */
        final int lane;

        Shard(int number, @Nullable Shard parent) {
            this.number = number;
            this.parent = parent;
            lane = parent == null ? number : parent.lane;
        }

        /** A consumer group hands out a shard only when its ancestors are finished. */
        boolean isReady() {
            return parent == null || (parent.checkpoint == parent.records.size() && parent.isReady());
        }

        void skipOffsets(RandomSource random) {
            long size = 2 * RestoreInfo.MIN_SKIPPED_OFFSETS;
            long section = records.isEmpty()
                    ? 0
                    : records.get(records.size() - 1).sequenceNumber().offset() / size;
            do {
                section += 1 + random.nextInt(8);
            } while (!sections.add(section));
            nextOffset = section * size;
            restoredOffset = nextOffset;
        }
    }

    /** A server's belief that it holds a shard, which may outlast its lease. */
    private static final class Holder implements Lease {
        final Shard shard;
        final World.Server server;
        final ShardOutput output;
        int next;

        Holder(Shard shard, World.Server server) {
            this.shard = shard;
            this.server = server;
            next = shard.checkpoint;
            output = server.writer.add("s/" + shard.number, this);
        }

        @Override
        public void prepare(ConsumerRecord last, byte[] plan) {
            throw new AssertionError("tables need no prepared ranges");
        }

        @Override
        public void checkpoint(ConsumerRecord last) {
            server.fault();
            if (!equals(shard.holder)) {
                throw new MillraceException(ErrorCode.LEASE_LOST, "the shard has moved");
            }
            shard.checkpoint = (int) shard.records.stream()
                    .filter(it -> Mark.of(it).compareTo(Mark.of(last)) <= 0)
                    .count();
            server.fault();
        }
    }

    private static final class World {
        private final SimulatedEnvironment environment;
        private final RandomSource random;
        private final Bug bug;
        private final Kind kind;

        /** A commit with deletes makes more calls, and must still get through. */
        private final int calm;

        private final TestLake lake;
        private final OtherEngine engine;
        private final KeyModel model = new KeyModel();
        private final Set<Happening> happened = EnumSet.noneOf(Happening.class);
        private final List<Server> servers = new ArrayList<>();
        private final List<Shard> shards = new ArrayList<>();
        private final List<Holder> holders = new ArrayList<>();
        private final List<Runnable> lateCommits = new ArrayList<>();
        /** A restore has lost these records, so they may or may not have been delivered. */
        private final Set<Integer> optional = new HashSet<>();

        private int steps;
        private int nextId;
        private int nextShard;
        private boolean isFaulty;

        World(long seed, Bug bug, Kind kind) {
            this.kind = kind;
            calm = kind.isKeyed() ? 2 : 1;
            lake = kind.isKeyed()
                    ? new TestLake(KeyModel.COLUMNS, "bucket(2, id)").keyedBy("k")
                    : new TestLake("id integer, good boolean", "bucket(2, id)");
            engine = new OtherEngine(lake);
            environment = new SimulatedEnvironment(seed);
            random = environment.random("world");
            this.bug = bug;
        }

        private final class Server implements Environment {
            final Queue<Runnable> tasks = new ArrayDeque<>();
            final long skewMillis =
                    chance(4) ? Duration.ofHours(random.nextInt(7) - 3).toMillis() : 0;
            final TestLake.Server parts = lake.server(this, this::call, this::fault, tasks::add, 4096);
            final TableWriter writer = new TableWriter(parts.sink(), parts.parts(), tasks::add, () -> true);
            boolean isFrozen;
            boolean isDead;

            @Nullable JsonNode oldProperties;

            boolean hasConflict;

            @Override
            public TimeSource time() {
                return new TimeSource() {
                    @Override
                    public long wallMillis() {
                        return environment.time().wallMillis() + skewMillis;
                    }

                    @Override
                    public long monotonicNanos() {
                        return environment.time().monotonicNanos();
                    }
                };
            }

            @Override
            public Timers timers() {
                return environment.timers();
            }

            @Override
            public RandomSource random(String component) {
                return random;
            }

            void fault() {
                if (isFaulty && !isDead && chance(25 * calm)) {
                    isFrozen = true;
                    long before = lake.metadata().lastSequenceNumber();
                    for (int i = random.nextInt(80); i > 0 && !isOver(); i--) {
                        step();
                    }
                    note(Happening.COMMIT_DURING_A_FREEZE, lake.metadata().lastSequenceNumber() > before);
                    isFrozen = false;
                }
                if (isFaulty && chance(100 * calm)) {
                    crash(this);
                }
                if (isDead || (isFaulty && chance(50 * calm))) {
                    throw new EndpointException(EndpointException.Kind.TIMEOUT, "no response");
                }
            }

            EndpointAnswer call(Endpoint endpoint, EndpointRequest request) {
                fault();
                if (isFaulty && !request.isGet() && chance(8)) {
                    lateCommits.add(() -> note(
                            Happening.LOST_RESPONSE, send(endpoint, request).status() == 200));
                    if (bug == Bug.EARLY_CHECKPOINT) {
                        holders.stream()
                                .filter(it -> it.equals(it.shard.holder))
                                .forEach(it -> it.shard.checkpoint = it.next);
                    }
                    throw new EndpointException(EndpointException.Kind.TIMEOUT, "no response yet");
                }
                EndpointAnswer answer = send(endpoint, request);
                if (isFaulty && !request.isGet() && chance(8)) {
                    answer = send(endpoint, request);
                }
                if (isFaulty && !request.isGet() && answer.status() == 200 && chance(4)) {
                    note(Happening.LOST_RESPONSE, true);
                    throw new EndpointException(EndpointException.Kind.TIMEOUT, "the response is lost");
                }
                fault();
                return bug == Bug.OLD_PROPERTIES ? withOldProperties(answer) : answer;
            }

            private EndpointAnswer withOldProperties(EndpointAnswer answer) {
                boolean followsConflict = hasConflict;
                hasConflict = answer.status() == 409;
                JsonNode body = json(answer.body().getBytes(StandardCharsets.UTF_8));
                if (body.path("metadata") instanceof ObjectNode metadata) {
                    oldProperties = followsConflict ? oldProperties : metadata.get("properties");
                    metadata.set("properties", oldProperties);
                }
                return MemoryCatalog.answer(answer.status(), body.toString());
            }
        }

        private EndpointAnswer send(Endpoint endpoint, EndpointRequest request) {
            EndpointAnswer answer = lake.catalog.call(endpoint, request);
            if (isFaulty && !request.isGet() && answer.status() == 200) {
                note(
                        Happening.MERGE,
                        lake.metadata().currentSnapshot().operation().equals("replace"));
                if (kind.isKeyed()) {
                    model.checkProgress(engine.rows());
                }
            }
            return answer;
        }

        private void note(Happening happening, boolean hasHappened) {
            if (hasHappened) {
                happened.add(happening);
            }
        }

        private boolean isOver() {
            return steps >= (happened.size() == Happening.values().length ? STEPS : 6 * STEPS);
        }

        private boolean chance(int oneIn) {
            return random.nextInt(oneIn) == 0;
        }

        private <T> T any(List<T> choices) {
            return choices.get(random.nextInt(choices.size()));
        }

        void run() {
            for (int i = 0; i < SERVERS; i++) {
                servers.add(new Server());
                addShard(null);
            }
            servers.get(0).parts.sink().create();
            lake.table()
                    .updateProperties()
                    .set(TableProperties.FORMAT_VERSION, Integer.toString(kind.formatVersion()))
                    .set("millrace.max-snapshots", "4")
                    .set(TableProperties.MAX_SNAPSHOT_AGE_MS, Long.toString(Long.MAX_VALUE))
                    .set(TableProperties.MANIFEST_MIN_MERGE_COUNT, "4")
                    .set(TableProperties.COMMIT_NUM_RETRIES, "0")
                    .commit();
            isFaulty = true;
            while (!isOver()) {
                step();
            }
            assertThat(happened).containsExactly(Happening.values());
            isFaulty = false;
            settle();
            lateCommits.forEach(Runnable::run);
            check();
            checkCleanup();
        }

        private void addShard(@Nullable Shard parent) {
            Shard shard = new Shard(nextShard++, parent);
            shards.add(shard);
            lake.shardIds.add(TestLake.record(shard.number, 0, 0, 0, "").shardId());
        }

        private void step() {
            steps++;
            int choice = random.nextInt(200);
            if (choice < 30) {
                produce(any(shards));
            } else if (choice < 70) {
                feed();
            } else if (choice < 140) {
                work(any(servers));
            } else if (choice < 165) {
                environment.runFor(Duration.ofSeconds(random.nextInt(20)));
            } else if (choice < 180) {
                assign(any(shards));
            } else if (choice < 186 && !lateCommits.isEmpty()) {
                lateCommits.remove(random.nextInt(lateCommits.size())).run();
            } else if (choice < 190) {
                environment.runFor(chance(3) ? Duration.ofDays(8) : Duration.ofHours(2));
            } else if (choice < 194) {
                reshard(any(shards));
            } else if (choice < 195) {
                compact();
            } else if (choice < 198) {
                merge(any(servers));
            } else if (choice >= 198) {
                restore();
            }
        }

        private void produce(Shard shard) {
            shard.nextOffset += 1 + (chance(5) ? random.nextInt(100) : 0);
            for (int sub = 0; !shard.isClosed && (sub == 0 || chance(3)); sub++) {
                int id = nextId++;
                String payload = kind.isKeyed()
                        ? model.newChange(id, shard.lane, random)
                        : "{\"id\": " + id + ", \"good\": " + (chance(6) ? "7" : "true") + "}";
                shard.records.add(TestLake.record(
                        shard.number, shard.nextOffset, sub, environment.time().wallMillis(), payload));
            }
        }

        private void feed() {
            for (Holder holder : holders) {
                List<ConsumerRecord> records = holder.shard.records;
                while (holder.next < records.size() && !chance(6) && holder.output.take(records.get(holder.next))) {
                    holder.next++;
                }
            }
        }

        private void work(Server server) {
            if (!server.isFrozen && !server.tasks.isEmpty()) {
                Set<String> before = Set.copyOf(lake.objects.keySet());
                server.tasks.remove().run();
                note(
                        Happening.CLEANUP,
                        before.stream().anyMatch(key -> key.endsWith(".parquet") && !lake.objects.containsKey(key)));
            }
        }

        private void assign(Shard shard) {
            if (!shard.isReady()) {
                return;
            }
            Holder before = shard.holder;
            if (before != null && chance(2)) {
                before.output.abandon();
                holders.remove(before);
            }
            shard.holder = new Holder(shard, any(servers));
            holders.add(shard.holder);
        }

        private void crash(Server server) {
            if (!server.isDead) {
                server.isDead = true;
                server.writer.close();
                holders.removeIf(it -> it.server.equals(server));
                servers.set(servers.indexOf(server), new Server());
            }
        }

        /** A shard ends, and later expires. A frozen server may still have its records. */
        private void reshard(Shard shard) {
            if (!shard.isClosed) {
                shard.isClosed = true;
                addShard(kind.isKeyed() ? shard : null);
                note(Happening.RESHARD, !shard.records.isEmpty());
            } else if (shard.checkpoint == shard.records.size()) {
                shards.remove(shard);
                shard.holder = null;
                lake.shardIds.remove(TestLake.record(shard.number, 0, 0, 0, "").shardId());
            }
        }

        /** Few partitions get ten files, so they first become idle. */
        private void merge(Server server) {
            if (!server.isFrozen) {
                environment.runFor(Duration.ofHours(4));
                var unused = server.parts.sink().compact(server.parts.parts().memory());
            }
        }

        private void compact() {
            engine.tasks().stream()
                    .min(Comparator.comparing(task -> task.file().location()))
                    .ifPresent(task -> {
                        engine.rewrite(task);
                        note(Happening.FOREIGN_REWRITE, true);
                    });
        }

        /** Shards lose their last records, checkpoints go back, and offsets skip, possibly less far than at an earlier restore. */
        private void restore() {
            List.copyOf(servers).forEach(this::crash);
            note(Happening.RESTORE, lake.metadata().currentSnapshot() != null);
            for (Shard shard : shards) {
                // Its child could not outlast the loss of its records.
                boolean staysClosed = kind.isKeyed() && shard.isClosed;
                int kept = chance(2)
                        ? (int) shard.records.stream()
                                .filter(it -> it.sequenceNumber().offset() < shard.restoredOffset)
                                .count()
                        : Math.max(0, shard.records.size() - random.nextInt(4));
                List<ConsumerRecord> lost =
                        shard.records.subList(staysClosed ? shard.records.size() : kept, shard.records.size());
                lost.forEach(record -> optional.add(id(record.data())));
                lost.clear();
                shard.checkpoint = Math.max(0, Math.min(shard.checkpoint, shard.records.size()) - random.nextInt(6));
                shard.skipOffsets(random);
                shard.isClosed = staysClosed;
                shard.holder = null;
            }
        }

        private void settle() {
            shards.forEach(this::assign);
            for (int round = 0; shards.stream().anyMatch(it -> it.checkpoint < it.records.size()); round++) {
                assertThat(round).as("rounds without faults").isLessThan(200);
                shards.stream().filter(it -> it.holder == null).forEach(this::assign);
                feed();
                environment.runFor(Duration.ofSeconds(30));
                for (Server server : servers) {
                    while (!server.tasks.isEmpty()) {
                        work(server);
                    }
                }
            }
        }

        private void check() {
            List<Integer> found = new ArrayList<>();
            lake.errors()
                    .forEach(line -> found.add(
                            id(Base64.getDecoder().decode(line.path("rawData").asText()))));
            if (kind.isKeyed()) {
                model.checkEnd(engine.rows(), found, optional);
                return;
            }
            lake.values("id").forEach(id -> found.add(Integer.valueOf(id)));
            assertThat(found.stream().filter(id -> found.indexOf(id) != found.lastIndexOf(id)))
                    .as("repeated records")
                    .isEmpty();
            assertThat(IntStream.range(0, nextId).filter(id -> !optional.contains(id) && !found.contains(id)))
                    .as("lost records")
                    .isEmpty();
        }

        /** A last commit makes all earlier files old enough. */
        private void checkCleanup() {
            lake.table().updateProperties().remove("millrace.compaction").commit();
            environment.runFor(Duration.ofDays(1));
            addShard(null);
            produce(shards.get(shards.size() - 1));
            List.copyOf(servers).forEach(this::assertMemoryIsFreed);
            settle();
            servers.get(0).parts.sink().deleteOrphans();
            assertThat(lake.objects.keySet()).as("files in use").containsAll(lake.usedKeys());
            assertThat(lake.objects.keySet().stream()
                            .filter(key -> key.contains("/millrace-d-1/") || key.contains(OWN_MANIFESTS))
                            .filter(key ->
                                    !key.endsWith("/table-" + lake.metadata().uuid())))
                    .as("the delivery's files")
                    .isSubsetOf(lake.usedKeys());
            check();
        }

        private void assertMemoryIsFreed(Server server) {
            crash(server);
            while (!server.tasks.isEmpty()) {
                work(server);
            }
            assertThat(server.parts.parts().memory().held())
                    .as("memory of a closed writer")
                    .isZero();
        }

        private static int id(byte[] payload) {
            return json(payload).findValue("id").asInt();
        }

        private static JsonNode json(byte[] bytes) {
            try {
                return JSON.readTree(bytes);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
