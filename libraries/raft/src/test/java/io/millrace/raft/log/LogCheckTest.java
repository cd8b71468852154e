package io.millrace.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.file.DurableFiles;
import io.millrace.common.log.LogPosition;
import io.millrace.raft.ratis.ConfigurationFile;
import io.millrace.raft.ratis.SyncMark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The check accepts what an interrupted write leaves, and nothing else. Ratis' own writer makes the files. */
class LogCheckTest {
    private static final int ENTRIES = 6;

    @TempDir
    private Path groupDir;

    private Path open;
    private byte[] intact;

    /** Where each entry ends. */
    private final List<Integer> ends = new ArrayList<>();

    @BeforeEach
    void writeLog() throws IOException {
        open = Files.createDirectories(groupDir.resolve("current")).resolve("log_inprogress_7");
        Files.writeString(open.resolveSibling("raft-meta"), "term=3\nvotedFor=\n");
        Random random = new Random(1);
        try (SegmentedRaftLogOutputStream log = writer()) {
            for (int i = 0; i < ENTRIES; i++) {
                log.write(entry(7 + i, random));
                log.flush();
                ends.add((int) Files.size(open));
            }
        }
        intact = Files.readAllBytes(open);
    }

    @Test
    void anIntactLogPasses() throws IOException {
        assertThat(check().corruption()).isEmpty();
        assertThat(check().lastIndex()).isEqualTo(12);
        assertThat(check().truncateTornTail()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"log_inprogress_7", "log_7-12"})
    void everyFlippedBitIsFoundWithoutTheSyncMark(String name) throws IOException {
        forgetSyncMark();
        Path file = Files.move(open, open.resolveSibling(name));
        for (int bit = 0; bit < intact.length * Byte.SIZE; bit++) {
            byte[] bytes = intact.clone();
            bytes[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
            Files.write(file, bytes);
            assertThat(check().corruption()).as("bit %d", bit).isPresent();
        }
    }

    @Test
    void aSyncedEndThatIsMissingOrZeroIsCorrupt() throws IOException {
        for (int length = 0; length < intact.length; length++) {
            byte[] shorter = Arrays.copyOf(intact, length);
            Files.write(open, shorter);
            assertThat(check().corruption()).as("%d bytes", length).isPresent();
            Files.write(open, Arrays.copyOf(shorter, intact.length));
            assertThat(check().corruption()).as("zeros from byte %d", length).isPresent();
        }
        Files.delete(open);
        assertThat(check().corruption()).hasValue("the file that starts at log index 7 is missing");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4096})
    void anInterruptedWriteIsTruncatedWhereverItStopped(int zeros) throws IOException {
        int synced = ends.get(ENTRIES - 3);
        SyncMark.start(open, synced).close();
        for (int length = synced; length < intact.length; length++) {
            int written = length;
            Files.write(open, Arrays.copyOf(Arrays.copyOf(intact, written), written + zeros));
            LogCheck check = check();
            assertThat(check.corruption()).as("%d bytes", written).isEmpty();
            assertThat(check.hasDoubtfulTail())
                    .as("the doubt after %d bytes", written)
                    .isEqualTo(zeros > 0);
            check.truncateTornTail();
            int complete = ends.stream().filter(end -> end <= written).reduce(0, Math::max);
            assertThat(open).hasBinaryContent(Arrays.copyOf(intact, complete));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aLostSectorIsATornWriteOnlyBeyondTheSyncMark(int sector) throws IOException {
        try (SegmentedRaftLogOutputStream log = writer()) {
            Random random = new Random(1);
            for (int index = 7; index < 40; index++) {
                log.write(entry(index, random));
            }
        }
        int synced = ends.get(1);
        byte[] bytes = Files.readAllBytes(open);
        Arrays.fill(bytes, Math.max(synced, 512 * sector), 512 * (sector + 1), (byte) 0);
        Files.write(open, bytes);
        assertThat(check().corruption()).as("within the mark").isPresent();
        forgetSyncMark();
        assertThat(check().corruption()).as("without a mark").isPresent();

        SyncMark.start(open, synced).close();
        LogCheck check = check();
        assertThat(check.corruption()).isEmpty();
        Path saved = groupDir.resolve("quarantine").resolve("tail");
        assertThat(check.saveTailWithHole(saved)).isTrue();
        int kept = bytes.length - (int) check.truncateTornTail();

        assertThat(kept).isBetween(synced, Math.max(synced, 512 * sector));
        assertThat(open).hasBinaryContent(Arrays.copyOf(bytes, kept));
        assertThat(saved).hasBinaryContent(Arrays.copyOfRange(bytes, kept, bytes.length));
    }

    @Test
    void otherDamageBeyondTheSyncMarkIsCorrupt() throws IOException {
        SyncMark.start(open, ends.get(0)).close();
        Arrays.fill(intact, ends.get(1), ends.get(2), (byte) 0);
        Files.write(open, intact);
        assertThat(check().corruption()).isPresent();
    }

    @Test
    void everyFlippedBitOfTheConfigurationIsFoundAndEarlierVersionsCanReadIt() throws IOException {
        LogEntryProto.Builder members = LogEntryProto.newBuilder().setTerm(3).setIndex(7);
        members.getConfigurationEntryBuilder().addPeersBuilder().setId(ByteString.copyFromUtf8("n1"));
        byte[] whole = ConfigurationFile.encode(members.build());
        Path file = open.resolveSibling("raft-meta.conf");
        for (byte[] valid : List.of(whole, members.build().toByteArray())) {
            Files.write(file, valid);
            assertThat(check().corruption()).isEmpty();
            assertThat(LogEntryProto.parseFrom(valid).getConfigurationEntry())
                    .isEqualTo(members.getConfigurationEntry());
        }
        for (int bit = 0; bit < whole.length * Byte.SIZE; bit++) {
            byte[] bytes = whole.clone();
            bytes[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
            Files.write(file, bytes);
            assertThat(check().corruption()).as("bit %d", bit).contains("raft-meta.conf is corrupt");
        }
    }

    @Test
    void aGapBetweenFilesIsCorrupt() throws IOException {
        DurableFiles.write(open.resolveSibling("log_0-5"), EntryFile.contents(0, 5, index -> null));
        assertThat(check().corruption()).hasValue("log_inprogress_7 does not follow log index 5");
    }

    @ParameterizedTest
    @ValueSource(strings = {"log_inprogress_7", "log_7-12"})
    void onlyAFlippedBitInTheCoveredEntriesIsIgnored(String name) throws IOException {
        Path file = Files.move(open, open.resolveSibling(name));
        for (int bit = 0; bit < intact.length * Byte.SIZE; bit++) {
            byte[] bytes = intact.clone();
            bytes[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
            Files.write(file, bytes);
            assertThat(checkAfter(9).corruption().isEmpty()).as("bit %d", bit).isEqualTo(bit / Byte.SIZE < ends.get(2));
        }
    }

    @Test
    void corruptionAtTheEndOfTheOpenFileMayHideLaterEntries() throws IOException {
        forgetSyncMark();
        Arrays.fill(intact, ends.get(4) + 3, intact.length, (byte) 1);
        Files.write(open, intact);
        assertThat(checkAfter(12).corruption()).hasValue("log_inprogress_7 lacks log index 12");
    }

    @Test
    void aLogMustReachTheStateAndContinueIt() throws IOException {
        forgetSyncMark();
        Files.move(open, open.resolveSibling("log_7-12"));
        assertThat(checkAfter(5).corruption()).hasValue("log_7-12 does not follow log index 5");
        assertThat(checkAfter(6).corruption()).isEmpty();
        assertThat(checkAfter(12).corruption()).isEmpty();
        assertThat(checkAfter(13).corruption()).hasValue("the log ends before log index 13");
    }

    @Test
    void anInterruptedCutFailsOnlyInTheOldFile() throws IOException {
        forgetSyncMark();
        new CoveredEntries(groupDir, new LogPosition(3, 9)).separate();

        assertThat(open).hasBinaryContent(intact);
        assertThat(check().corruption()).hasValue("log_inprogress_7 is not the last file");
        assertThat(checkAfter(9).corruption()).isEmpty();
        assertThat(checkAfter(9).lastIndex()).isEqualTo(12);
    }

    @Test
    void aTermBelowThatOfTheLogIsCorrupt() throws IOException {
        Files.writeString(open.resolveSibling("raft-meta"), "term=2\nvotedFor=\n");
        assertThat(check().corruption()).hasValue("raft-meta has a lower term than the last log entry");
    }

    @Test
    void aCorruptLengthHidesOnlyItsOwnEntryFromReaders() throws IOException {
        EntryFile before = EntryFile.scan(open);
        byte[] bytes = intact.clone();
        bytes[ends.get(1)] ^= (byte) 0x80;
        EntryFile after = EntryFile.scan(Files.write(open, bytes));
        assertThat(LongStream.rangeClosed(7, 12).filter(after::has)).containsExactly(7L, 8L, 10L, 11L, 12L);
        assertThat(after.position(12)).isEqualTo(before.position(12));
    }

    private SegmentedRaftLogOutputStream writer() throws IOException {
        return new SegmentedRaftLogOutputStream(open.toFile(), false, 1 << 20, 0, ByteBuffer.allocateDirect(10_000));
    }

    /** Lengths of one and of two bytes. */
    private static LogEntryProto entry(long index, Random random) {
        byte[] command = new byte[index % 2 == 0 ? 130 : 20];
        random.nextBytes(command);
        return LogEntryProto.newBuilder()
                .setTerm(3)
                .setIndex(index)
                .setStateMachineLogEntry(
                        StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(command)))
                .build();
    }

    private void forgetSyncMark() throws IOException {
        Files.delete(groupDir.resolve("log-synced"));
    }

    private LogCheck checkAfter(long index) throws IOException {
        return LogCheck.after(groupDir, LogFiles.list(groupDir), new LogPosition(3, index));
    }

    private LogCheck check() throws IOException {
        return LogCheck.of(groupDir, LogFiles.list(groupDir));
    }
}
