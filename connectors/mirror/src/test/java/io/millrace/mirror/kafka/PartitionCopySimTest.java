package io.millrace.mirror.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.record.SequenceNumber;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.migration.MigrationException;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetRecordsResponse;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.GetShardIteratorResponse;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportBlocksResponse;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.SimulatedEnvironment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Copies and verifies a partition that is written, trimmed and compacted, with long pauses and restarts. A copy that passes must be
 * equal to its source, and one that fails must differ. {@code -Dmigration.seeds=N} runs more seeds.
 */
class PartitionCopySimTest {
    private static final long TOMBSTONE_MILLIS = 60_000;

    enum PlantedBug {
        NONE(""),
        TRIMS_TOO_MUCH("begins at offset"),
        LOSES_THE_BEGINNING("is missing in the copy"),
        LOSES_THE_MIDDLE("is missing in the copy"),
        LOSES_THE_END("is missing in the copy"),
        CHANGES_A_VALUE("differs from its copy"),
        IGNORES_PAUSES("a verified copy");

        private final String symptom;

        PlantedBug(String symptom) {
            this.symptom = symptom;
        }
    }

    @Test
    void aCopyIsVerifiedExactlyIfItIsEqual() {
        run(Seeds.count("migration.seeds", 50, 500), PlantedBug.NONE);
    }

    @Test
    void aRecordWithoutATimestampArrivesWhenItIsCopied() {
        Run run = new Run(1, PlantedBug.NONE);
        run.copy.append(new Fetched(
                List.of(new Fetched.Entry(0, new BatchRecord(null, null, RecordHeaders.NONE, -1))), 1, 0));

        assertThat(BlockHeader.read(run.blocks.firstEntry().getValue().asReadOnlyByteBuffer())
                        .arrivalMillis())
                .isEqualTo(run.environment.time().wallMillis());
    }

    enum Interruption {
        NONE,
        RESTART,
        STALL,
        FREEZE_BEFORE_THE_READ,
        CHANGED_CONFIGS
    }

    @ParameterizedTest
    @EnumSource
    void aGapCountsAsThatOfATransactionOnlyWhileTheConfigsAreWatched(Interruption interruption) {
        Run run = new Run(1, PlantedBug.NONE);
        run.stopped = true;
        run.end = 1;
        run.step();
        assertThat(run.copy.unverified(true)).isZero();

        run.end = 2;
        switch (interruption) {
            case NONE -> {}
            case RESTART -> {
                run.copy.save();
                run.copy = run.start();
            }
            case STALL, FREEZE_BEFORE_THE_READ -> run.environment.runFor(Duration.ofMinutes(1));
            case CHANGED_CONFIGS -> {
                TopicInfo usual = run.copy.topic();
                run.copy.load(run.chain(), usual.withConfigs(Map.of("cleanup.policy", "compact")));
                run.copy.load(run.chain(), usual);
            }
        }
        if (interruption != Interruption.FREEZE_BEFORE_THE_READ) {
            run.copy.followEnd(2, run.environment.time().wallMillis());
        }
        run.copy.noteCompaction(run.fetch(1), () -> true);

        assertThat(run.copy.unverified(true)).isEqualTo(interruption == Interruption.NONE ? 0 : 1);

        run.copy.noteCompaction(run.fetch(1), () -> false);
        assertThat(run.copy.unverified(true)).as("without transactions").isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource(value = PlantedBug.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    @Tag("planted-bugs")
    void findsAPlantedBug(PlantedBug bug) {
        assertThatThrownBy(() -> run(500, bug)).hasMessageContaining(bug.symptom);
    }

    private static void run(int seeds, PlantedBug bug) {
        for (int seed = Seeds.shifted(0); seed < Seeds.shifted(seeds); seed++) {
            try {
                new Run(seed, bug).run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    private static final class Run implements ClusterCalls.Transport {
        private final SimulatedEnvironment environment;
        private final SplittableRandom random;
        private final PlantedBug bug;
        private final boolean compacted;

        /** Whether tombstones expire sooner than the configs say whenever the copy looks. */
        private final boolean temporaryConfigs;

        private final NavigableMap<Long, BatchRecord> kafka = new TreeMap<>();
        private final Map<Long, Long> firstCleaned = new HashMap<>();
        private final NavigableMap<Long, ByteString> blocks = new TreeMap<>();
        private final ImportState.Builder shard = ImportState.newBuilder();
        private PartitionCopy copy;
        private long first;
        private long end;
        private boolean stopped;

        Run(int seed, PlantedBug bug) {
            this.bug = bug;
            environment = new SimulatedEnvironment(seed);
            random = new SplittableRandom(seed);
            compacted = bug == PlantedBug.IGNORES_PAUSES || (bug == PlantedBug.NONE && seed % 2 == 0);
            temporaryConfigs = bug == PlantedBug.IGNORES_PAUSES || seed % 4 == 0;
            copy = start();
        }

        void run() {
            for (int i = 0; i < 200; i++) {
                switch (random.nextInt(12)) {
                    case 0 -> trim();
                    case 1 -> copy = start();
                    case 2 -> copy.save();
                    case 3, 4 -> clean();
                    case 5, 6 -> step();
                    default -> write();
                }
            }
            stopped = true;
            for (int i = 0; i < 200; i++) {
                step();
            }
            NavigableMap<Long, BatchRecord> stored = new TreeMap<>();
            chain().read(0, end, entry -> stored.put(entry.offset(), entry.record()));
            try {
                copy.conclude();
            } catch (MigrationException e) {
                assertThat(state(stored)).as("a rejected copy").isNotEqualTo(state(kafka));
                return;
            }
            assertThat(state(stored)).as("a verified copy").isEqualTo(state(kafka));
            assertThat(stored.keySet().containsAll(kafka.keySet())).isTrue();
            assertThat(List.of(shard.getFirstOffset(), shard.getEndOffset())).containsExactly(first, end);
            copy.save();
            assertThat(start().unverified(true))
                    .as("what a restart verifies again")
                    .isZero();
        }

        private Map<Object, ByteBuffer> state(NavigableMap<Long, BatchRecord> log) {
            Map<Object, ByteBuffer> state = new HashMap<>();
            log.forEach(
                    (offset, record) -> state.compute(compacted ? record.key() : offset, (key, old) -> record.value()));
            return state;
        }

        private ShardChain chain() {
            return new ShardChain(
                    new ClusterCalls(this),
                    StreamLayout.getDefaultInstance(),
                    List.of(LayoutShard.newBuilder()
                            .setEpochSeconds(1_700_000_000)
                            .build()),
                    Map.of(0, shard.build()));
        }

        private PartitionCopy start() {
            return new PartitionCopy(
                    new PartitionCopy.Context(
                            BatchCompression.GZIP, false, new Semaphore(1000), environment.time(), notice -> {}),
                    chain(),
                    TopicInfo.NONE.withConfigs(Map.of(
                            "cleanup.policy",
                            compacted ? "compact,delete" : "delete",
                            "delete.retention.ms",
                            Long.toString(temporaryConfigs ? Long.MAX_VALUE : TOMBSTONE_MILLIS))));
        }

        private void write() {
            if (random.nextInt(8) > 0) {
                kafka.put(
                        end,
                        new BatchRecord(
                                UTF_8.encode("k" + random.nextInt(20)),
                                random.nextInt(4) == 0 ? null : UTF_8.encode("v" + end),
                                RecordHeaders.NONE,
                                end));
            }
            end++;
        }

        private void trim() {
            first = random.nextInt(6) == 0 ? random.nextLong(first, end + 1) : first;
            kafka.headMap(first).clear();
        }

        private void clean() {
            long least = temporaryConfigs ? TOMBSTONE_MILLIS : 0;
            environment.runFor(Duration.ofMillis(random.nextLong(least, 2 * TOMBSTONE_MILLIS)));
            long now = environment.time().wallMillis();
            Set<ByteBuffer> later = new HashSet<>();
            kafka.descendingMap()
                    .entrySet()
                    .removeIf(entry -> compacted
                            && (!later.add(entry.getValue().key())
                                    || (entry.getValue().value() == null
                                            && now - firstCleaned.computeIfAbsent(entry.getKey(), any -> now)
                                                    >= TOMBSTONE_MILLIS)));
        }

        private void step() {
            copy.followFirst(first);
            copy.followEnd(end, environment.time().wallMillis());
            if (copy.behind() > 0) {
                Fetched fetched = withBug(fetch(copy.end()));
                if (bug != PlantedBug.IGNORES_PAUSES) {
                    copy.noteCompaction(fetched, () -> true);
                }
                copy.append(fetched);
            }
            copy.verifyFrom(true)
                    .filter(any -> stopped || random.nextBoolean())
                    .ifPresent(from -> copy.verify(fetch(from.offset())));
        }

        private Fetched fetch(long from) {
            long to = Math.min(end, from + 1 + random.nextInt(12));
            return new Fetched(
                    kafka.subMap(from, to).entrySet().stream()
                            .map(entry -> new Fetched.Entry(entry.getKey(), entry.getValue()))
                            .toList(),
                    to,
                    0);
        }

        private Fetched withBug(Fetched fetched) {
            long lost = switch (bug) {
                case LOSES_THE_BEGINNING -> first;
                case LOSES_THE_MIDDLE -> first + 10;
                case LOSES_THE_END -> stopped ? end - 1 : -1;
                default -> -1;
            };
            return new Fetched(
                    fetched.entries().stream()
                            .filter(entry -> entry.offset() != lost)
                            .map(entry -> bug == PlantedBug.CHANGES_A_VALUE && entry.offset() == 30
                                    ? new Fetched.Entry(
                                            30,
                                            new BatchRecord(
                                                    entry.record().key(),
                                                    UTF_8.encode("other"),
                                                    RecordHeaders.NONE,
                                                    30))
                                    : entry)
                            .toList(),
                    fetched.end(),
                    0);
        }

        @Override
        @SuppressWarnings("unchecked") // The response has the type of the method.
        public <Q, A> A idempotent(MethodDescriptor<Q, A> method, Q request) {
            if (request instanceof ImportBlocksRequest it) {
                assertThat(it.getFromOffset()).isEqualTo(shard.getEndOffset());
                it.getBlocksList().forEach(block -> blocks.put(block.getBaseOffset(), block.getBlock()));
                long trimmed =
                        it.getFirstOffset() + (bug == PlantedBug.TRIMS_TOO_MUCH && it.getFirstOffset() > 0 ? 1 : 0);
                shard.setEndOffset(it.getToOffset())
                        .setFirstOffset(Math.max(shard.getFirstOffset(), trimmed))
                        .setSourcePosition(it.getSourcePosition());
                return (A) ImportBlocksResponse.newBuilder()
                        .setEndOffset(shard.getEndOffset())
                        .build();
            }
            if (request instanceof GetShardIteratorRequest it) {
                return (A) GetShardIteratorResponse.newBuilder()
                        .setShardIterator(it.getStart().getSequenceNumber())
                        .build();
            }
            long from = SequenceNumber.parse(((GetRecordsRequest) request).getShardIterator())
                    .offset();
            GetRecordsResponse.Builder page = GetRecordsResponse.newBuilder().setNextOffset(shard.getEndOffset());
            blocks.tailMap(Objects.requireNonNullElse(blocks.floorKey(from), from))
                    .forEach((base, block) -> page.addBlocksBuilder()
                            .setBaseOffset(base)
                            .setSkip((int) Math.max(0, from - base))
                            .setTake(1000)
                            .setBlock(block));
            return (A) page.build();
        }

        @Override
        public void pause(Duration time) {}
    }
}
