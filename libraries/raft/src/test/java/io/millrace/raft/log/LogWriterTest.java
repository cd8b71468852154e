package io.millrace.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.PureJavaCrc32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The patched writer makes files that the original Ratis can read. */
class LogWriterTest {
    @Test
    void aFileOfTheLogHasItsEntriesAndNothingElse(@TempDir Path dir) throws IOException {
        // The mark of the last sync is written to the parent of the log's directory.
        Path path = Files.createDirectory(dir.resolve("current")).resolve("log_inprogress_0");
        int bytes = 0;
        ByteBuffer buffer = ByteBuffer.allocateDirect(10_000);
        try (SegmentedRaftLogOutputStream log =
                new SegmentedRaftLogOutputStream(path.toFile(), false, 1 << 20, 0, buffer)) {
            for (int index = 0; index < 100; index++) {
                LogEntryProto entry = LogEntryProto.newBuilder()
                        .setTerm(1)
                        .setIndex(index)
                        .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                                .setLogData(ByteString.copyFrom(new byte[200 + index])))
                        .build();
                log.write(entry);
                bytes += 2 + entry.getSerializedSize() + 4;
            }
            log.flush();
            assertThat(Files.size(path)).isEqualTo(8 + bytes);
        }
        assertThat(Files.size(path)).isEqualTo(8 + bytes);
        assertThat(EntryFile.scan(path).last()).isEqualTo(99);

        byte[] file = Files.readAllBytes(path);
        int checksumAt = new SegmentBytes(file).entryAt(8).end() - Integer.BYTES;
        PureJavaCrc32C original = new PureJavaCrc32C();
        original.update(file, 8, checksumAt - 8);
        assertThat(ByteBuffer.wrap(file).getInt(checksumAt)).isEqualTo((int) original.getValue());
    }
}
