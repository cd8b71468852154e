package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.ProducerId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.node.replica.offline.SalvagedGroup;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.proto.storage.v1.BlockAppend;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Log files of large blocks stay as they are, and no job pays for those that it does not concern. */
class FinalLogFilesTest {

    private static final long PACK_BYTES = 1 << 20;
    private static final int LARGE = 50_000;
    private static final long FIRST = PackingReplica.uid(1, 0);
    private static final long SECOND = PackingReplica.uid(2, 0);
    private static final String REWRITING = "is rewriting a corrupt log file";

    @TempDir
    Path directory;

    private Duration secondLifetime = TopicInfo.FOREVER;

    @Test
    @EnabledOnOs(OS.LINUX)
    void theyAreNeitherReadNorRewrittenEvenAfterTheRetentionChanges() throws IOException {
        try (PackingReplica replica = replica("a")) {
            fill(replica, 2, FIRST, SECOND);
            replica.settle();
            fill(replica, 40, FIRST, SECOND);
            List<Path> files = replica.files("entries");
            long read = StoreCostTest.counted("rchar");

            replica.settle();

            assertThat(StoreCostTest.counted("rchar") - read).isLessThan(40 * 2 * LARGE / 10);
            assertThat(replica.metric("adopted_files_total")).isEqualTo(files.size());
            assertThat(replica.metric("unpacked_bytes")).isZero();

            secondLifetime = Duration.ofDays(7);
            replica.rig.replica.flush();
            replica.restart();
            replica.settle();

            assertThat(replica.files("entries")).isEqualTo(files);
            assertThat(replica.files("packs")).isEmpty();
            assertThat(replica.metric("unpacked_bytes")).isZero();
            assertThat(replica.rig.payloads(SECOND, 0)).hasSize(42);
        }
    }

    @Test
    void blocksThatExpireApartArePacked() {
        secondLifetime = Duration.ofDays(7);
        try (PackingReplica replica = replica("a")) {
            fill(replica, 4, FIRST, SECOND);
            replica.settle();

            assertThat(replica.files("entries")).isEmpty();
        }
    }

    /** The blocks are a third of the size that is always final. Four packs of them may wait for the end of the load. */
    @Test
    void aLastingLoadIsPackedOnlyAsFarAsItCouldWait() {
        try (PackingReplica replica = replica("a")) {
            // The next round is due, and begins during the load.
            replica.environment.runFor(PackingReplica.DELAY.dividedBy(2));
            BlockAppend[] blocks = new BlockAppend[100];
            Arrays.fill(blocks, Commands.block(FIRST, Commands.random(0, 1, 2_000)));
            for (int file = 0; file < 30; file++) {
                replica.rig.apply(Commands.append(file, blocks));
                replica.log.roll(replica.rig.replica);
            }
            replica.finishRound();

            assertThat(replica.files("packs")).isEmpty();
            assertThat(replica.metric("adopted_files_total")).isEqualTo(10);

            replica.settle();

            assertThat(replica.files("entries")).hasSize(10);
            assertThat(replica.rig.payloads(FIRST, 0)).hasSize(3_000);
        }
    }

    /** The time between two rounds is half of the delay, so the pass over all files comes in every second round. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aTrimDeletesThemInTheNextRound(int roundsBefore) {
        try (PackingReplica replica = replica("a")) {
            fill(replica, 10, FIRST);
            fill(replica, 10, SECOND);
            replica.settle();
            for (int round = 0; round < roundsBefore; round++) {
                replica.finishRound();
            }

            for (int trimmed : List.of(3, 4, 9)) {
                replica.rig.apply(Commands.trim(SECOND, trimmed));
                replica.finishRound();
                assertThat(replica.files("entries")).hasSize(20 - trimmed);
            }
            replica.rig.apply(Commands.drop(FIRST));
            replica.finishRound();
            assertThat(replica.files("entries")).hasSize(1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"duplicate", "replacement", "duplicate before a restart"})
    void anErasureFindsTheRecordsThatWereNeverLiveThere(String stray) {
        try (PackingReplica replica = replica("a")) {
            var block = Commands.block(SECOND, new ProducerId(1, 1), 0, Commands.random(0, 1, 10));
            replica.rig.append(0, block);
            replica.log.roll(replica.rig.replica);
            replica.settle();
            fill(replica, 10, FIRST);
            replica.rig.apply(
                    stray.equals("replacement") ? Commands.gap(SECOND, 0, 0, 1, 0) : Commands.append(0, block));
            if (stray.endsWith("restart")) {
                replica.rig.replica.flush();
                replica.restart();
            }
            replica.rig.append(0, Commands.block(FIRST, Commands.random(0, 1, 4 * LARGE)));
            replica.settle();
            List<Path> files = new ArrayList<>(replica.files("entries"));
            assertThat(files).hasSize(11);
            assertThat(replica.metric("log_file_bytes")).isGreaterThan(14L * LARGE);
            AtomicInteger searched = new AtomicInteger();

            replica.purge(2, entry -> searched.incrementAndGet() > 0);

            assertThat(files).filteredOn(Files::notExists).containsExactly(files.get(10));
            assertThat(searched).hasValue(1);
            assertThat(replica.rig.payloads(FIRST, 0)).hasSize(11);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anErasureSearchesOnlyThoseInWhichItsStreamHasDeadBlocks(boolean replaces) {
        try (PackingReplica replica = replica("a")) {
            fill(replica, 10, FIRST, FIRST, FIRST, FIRST, FIRST);
            replica.settle();
            Path first = replica.files("entries").get(0);
            replica.rig.apply(replaces ? Commands.gap(FIRST, 0, 0, 1, 0) : Commands.trim(FIRST, 1));
            Set<Integer> searched = new HashSet<>();

            replica.purge(1, entry -> searched.add(entry.hashCode()));

            assertThat(first).doesNotExist();
            assertThat(searched).hasSizeLessThan(3);
            assertThat(replica.rig.payloads(FIRST, 1)).hasSize(49);
        }
    }

    @Test
    void aQuarterOfDeadRecordsIsWorthARewrite() {
        try (PackingReplica replica = replica("a")) {
            fill(replica, 4, FIRST, FIRST, SECOND);
            replica.settle();
            replica.rig.apply(Commands.drop(SECOND));
            replica.settle();

            assertThat(replica.metric("log_file_bytes")).isLessThan(3L * LARGE);
            assertThat(replica.rig.payloads(FIRST, 0)).hasSize(8);
        }
    }

    @Test
    void aReturningReplicaDownloadsOnlyThoseThatItLacks() throws Exception {
        try (PackingReplica sender = replica("sender");
                PackingReplica away = replica("away")) {
            for (PackingReplica replica : List.of(sender, away)) {
                fill(replica, 20, FIRST);
                replica.settle();
            }
            Object own = Files.getAttribute(away.files("entries").get(0), "fileKey");
            fill(sender, 5, FIRST);
            sender.settle();

            away.copyFrom(sender, Integer.MAX_VALUE, staging -> {});
            away.settle();

            assertThat(Files.getAttribute(away.files("entries").get(0), "fileKey"))
                    .isEqualTo(own);
            assertThat(away.metric("unpacked_bytes")).isZero();
            assertThat(away.rig.digests()).isEqualTo(sender.rig.digests());
        }
    }

    /** The replica reads such a file through its stored positions, which a checkpoint lacks. */
    @ParameterizedTest
    @ValueSource(ints = {8, 9})
    void aVerificationHasOneWithACorruptEntryHeaderRewrittenAtOnce(int position) throws IOException {
        try (PackingReplica replica = replica("a")) {
            Path file = withCorruptHeader(replica, position);
            long before = replica.environment.time().monotonicNanos();

            integrity(replica).requestVerification();
            assertThat(verify(replica)).contains(REWRITING);
            replica.finishRound();

            assertThat(replica.environment.time().monotonicNanos())
                    .as("the simulated time")
                    .isEqualTo(before);
            assertRewritten(replica, file);
        }
    }

    @Test
    void aRestartDoesNotForgetACorruptEntryHeader() throws IOException {
        try (PackingReplica replica = replica("a")) {
            Path file = withCorruptHeader(replica, 9);
            integrity(replica).requestVerification();
            assertThat(verify(replica)).contains(REWRITING);

            replica.restart();

            assertThat(verify(replica)).contains(REWRITING);
            replica.finishRound();
            assertRewritten(replica, file);
            replica.restart();
            assertThat(integrity(replica).problem()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aNarrowerRequestDoesNotCancelTheSearchForCorruptEntryHeaders(int steps) throws IOException {
        try (PackingReplica replica = replica("a")) {
            withCorruptHeader(replica, 9);
            integrity(replica).requestVerification();
            for (int i = 0; i < steps; i++) {
                integrity(replica).verifySome();
            }

            integrity(replica).requestVerificationOfLog();

            assertThat(verify(replica)).contains(REWRITING);
        }
    }

    @Test
    void oneThatCannotBeOpenedDoesNotStopTheSearchForCorruptEntryHeaders() throws IOException {
        try (PackingReplica replica = replica("a")) {
            Path corrupt = withCorruptHeader(replica, 9);
            replica.restart();
            List<Path> files = replica.files("entries");
            Files.delete(files.get(0));
            Files.createSymbolicLink(files.get(0), files.get(0));

            integrity(replica).requestVerification();
            for (int i = 0; i <= files.size(); i++) {
                integrity(replica).verifySome();
            }
            replica.finishRound();

            assertThat(corrupt).doesNotExist();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {8, 9})
    void aSalvageKeepsTheBlocksBehindACorruptEntryHeader(int position) throws IOException {
        try (PackingReplica replica = replica("a");
                ReplicaRig restored = new ReplicaRig(directory.resolve("restored"))) {
            withCorruptHeader(replica, position);
            Map<Long, String> digests = replica.rig.digests();
            replica.rig.replica.close();

            try (SalvagedGroup group =
                    new SalvagedGroup(ReplicaRig.GROUP, replica.rig.directory, replica.rig.storage)) {
                assertThat(group.skipUnreadable(FIRST, block -> true)).isZero();
                try (Checkpoint checkpoint = group.checkpoint()) {
                    restored.install(checkpoint);
                }
            }

            assertThat(restored.digests()).isEqualTo(digests);
        }
    }

    /** Makes three final files, flips a bit in the second one, and returns that. */
    private static Path withCorruptHeader(PackingReplica replica, int position) throws IOException {
        fill(replica, 3, FIRST, FIRST);
        replica.settle();
        replica.rig.persist();
        Path file = replica.files("entries").get(1);
        byte[] bytes = Files.readAllBytes(file);
        bytes[position] ^= 1;
        Files.write(file, bytes);
        return file;
    }

    /** Finishes the verification, and returns the problem that is left. */
    private static Optional<String> verify(PackingReplica replica) {
        while (integrity(replica).verifySome()) {}
        return integrity(replica).problem();
    }

    private static void assertRewritten(PackingReplica replica, Path file) {
        assertThat(file).doesNotExist();
        assertThat(replica.files("entries")).hasSize(2);
        assertThat(verify(replica)).isEmpty();
        assertThat(replica.rig.payloads(FIRST, 0)).hasSize(6);
    }

    private static ReplicaIntegrity integrity(PackingReplica replica) {
        return replica.rig.replica.maintenance().integrity().orElseThrow();
    }

    private PackingReplica replica(String name) {
        PackingReplica replica = new PackingReplica(
                directory.resolve(name), 1, PACK_BYTES, stream -> stream == 2 ? secondLifetime : TopicInfo.FOREVER);
        replica.rig.apply(PackingReplica.open(FIRST, SECOND));
        return replica;
    }

    /** Writes log files with one large block of each shard. */
    private static void fill(PackingReplica replica, int files, long... shards) {
        for (int i = 0; i < files; i++) {
            for (long shard : shards) {
                replica.rig.append(i, Commands.block(shard, Commands.random(i, 1, LARGE)));
            }
            replica.log.roll(replica.rig.replica);
        }
    }
}
