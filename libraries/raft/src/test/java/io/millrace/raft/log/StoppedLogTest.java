package io.millrace.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.GroupId;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.ReplicatedStateMachine;
import io.millrace.testkit.RecordingStateMachine;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The state of server "a" has applied the entry with term 1 and index 2. A log is given by its first index and the terms of its entries. */
class StoppedLogTest {
    private static final GroupId GROUP = new GroupId(1);
    private static final LogPosition APPLIED = new LogPosition(1, 2);

    @TempDir
    private Path directory;

    private final RecordingStateMachine state = new RecordingStateMachine(new RecordingStateMachine.Disk());

    @Test
    void aLogInQuarantineContinuesTheStateAndTheReplicaStaysIncomplete() throws IOException {
        quarantine("a", log("a", 0, "11112"));

        assertThat(replay().fault()).isPresent();
        assertThat(state.commands()).containsExactly("1-3", "2-4");
    }

    @Test
    void theLogOfAnotherServerReplacesATailThatWasNeverCommitted() throws IOException {
        log("a", 0, "1111111");
        quarantine("b", log("b", 1, "1112"));

        assertThat(replay()).isEqualTo(new StoppedLog.Replayed(new LogPosition(2, 4), Optional.empty()));
        assertThat(state.commands()).containsExactly("1-3", "2-4");
    }

    @Test
    void severalLogsContinueEachOther() throws IOException {
        quarantine("a", log("a", 3, "12"));
        log("b", 4, "223");

        assertThat(replay().position()).isEqualTo(new LogPosition(3, 6));
        assertThat(state.commands()).containsExactly("1-3", "2-4", "2-5", "3-6");
    }

    @Test
    void aLogIsLeftOutUnlessItIsKnownToHaveTheSameHistory() throws IOException {
        log("a", 0, "1111");
        // The first has other entries at the state's position and after it. The second begins after an entry that may
        // not be committed.
        quarantine("a", log("b", 2, "222"));
        log("b", 4, "44");

        assertThat(replay().position()).isEqualTo(new LogPosition(1, 3));
        assertThat(state.commands()).containsExactly("1-3");
    }

    @Test
    void aLogThatBeginsInsideATailReplacesTheRestOfIt() throws IOException {
        log("a", 0, "1111111");
        log("b", 4, "1222");

        assertThat(replay().fault()).isEmpty();
        assertThat(state.commands()).containsExactly("1-3", "1-4", "2-5", "2-6", "2-7");
    }

    @Test
    void aCorruptLogIsAsRecentAsItsLastIntactEntry() throws IOException {
        corrupt(log("a", 0, "111111133"), "3-7");
        quarantine("b", log("b", 0, "1112"));

        assertThat(replay().fault()).isPresent();
        assertThat(state.commands()).containsExactly("1-3", "1-4", "1-5", "1-6");
    }

    @Test
    void twoLogsFillEachOthersGaps() throws IOException {
        corrupt(log("a", 0, "111111111"), "1-4");
        corrupt(log("b", 0, "111111111"), "1-7");

        assertThat(replay().position()).isEqualTo(new LogPosition(1, 8));
        assertThat(state.commands()).containsExactly("1-3", "1-4", "1-5", "1-6", "1-7", "1-8");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void anUnreadableLogInQuarantineIsLeftOut() throws IOException {
        log("a", 0, "11111");
        Path unreadable = log("b", 0, "1");
        Files.createSymbolicLink(unreadable.resolve("current/log_1-9"), Path.of("log_1-9"));
        quarantine("b", unreadable);

        assertThat(replay()).isEqualTo(new StoppedLog.Replayed(new LogPosition(1, 4), Optional.empty()));
    }

    @Test
    void anEntryThatBecomesUnreadableDuringTheReplayIsAFault() throws IOException {
        Path own = log("a", 0, "1111");
        Files.move(own.resolve("current/log_inprogress_0"), own.resolve("current/log_0-3"));
        log("a", 4, "111");
        ReplicatedStateMachine<?> failingDisk = (ReplicatedStateMachine<?>) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ReplicatedStateMachine.class}, (proxy, method, values) -> {
                    if (method.getName().equals("apply") && state.commands().isEmpty()) {
                        corrupt(own, "1-5");
                    }
                    return method.invoke(state, values);
                });

        assertThat(replay(failingDisk).fault()).get().asString().endsWith("could not be read after index 4");
        assertThat(state.commands()).containsExactly("1-3", "1-4");
    }

    /** Flips a bit in the entry with this command. */
    private static void corrupt(Path log, String command) throws IOException {
        List<LogFiles.Segment> segments = LogFiles.list(log).segments();
        Path file = segments.get(segments.size() - 1).in(log);
        byte[] bytes = Files.readAllBytes(file);
        bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf(command)] ^= 1;
        Files.write(file, bytes);
    }

    private StoppedLog.Replayed replay() throws IOException {
        return replay(state);
    }

    private StoppedLog.Replayed replay(ReplicatedStateMachine<?> target) throws IOException {
        state.open();
        state.advance(APPLIED);
        return StoppedLog.of(directory.resolve("a"), List.of(directory.resolve("b")), "test", GROUP)
                .replay(target, APPLIED, Files.createDirectories(directory.resolve("scratch")));
    }

    private void quarantine(String server, Path log) throws IOException {
        new Quarantine(directory.resolve(server)).add(GROUP, log, 1);
    }

    private Path log(String server, int first, String terms) throws IOException {
        Path log = directory.resolve(
                server + "/log/" + new GroupUuid("test").of(GROUP).getUuid());
        Path current = Files.createDirectories(log.resolve("current"));
        Files.writeString(current.resolve("raft-meta"), "term=9\nvotedFor=\n");
        try (SegmentedRaftLogOutputStream out = new SegmentedRaftLogOutputStream(
                current.resolve("log_inprogress_" + first).toFile(),
                false,
                1 << 20,
                0,
                ByteBuffer.allocateDirect(10_000))) {
            for (int i = 0; i < terms.length(); i++) {
                out.write(LogEntryProto.newBuilder()
                        .setTerm(terms.charAt(i) - '0')
                        .setIndex(first + i)
                        .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                                .setLogData(ByteString.copyFromUtf8(terms.charAt(i) + "-" + (first + i))))
                        .build());
            }
            out.flush();
        }
        return log;
    }
}
