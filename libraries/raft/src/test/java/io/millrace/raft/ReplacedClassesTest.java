package io.millrace.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.raft.log.EntryFile;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.zip.Checksum;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.PureJavaCrc32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Logs that were written with either class can be read with the other. */
class ReplacedClassesTest {

    private static final String NAME = "org/apache/ratis/util/PureJavaCrc32C.class";

    @Test
    void theReplacedClassOfRatisGivesTheSameNumbers() throws Exception {
        Checksum theirs = ratisOwn().getConstructor().newInstance();
        PureJavaCrc32C ours = new PureJavaCrc32C();
        Random random = new Random(3);
        for (int length : List.of(0, 1, 7, 8, 9, 100, 65_537)) {
            byte[] bytes = new byte[length + 3];
            random.nextBytes(bytes);
            theirs.reset();
            theirs.update(bytes, 3, length);
            ours.reset();
            ours.update(bytes, 3, length);
            assertThat(ours.getValue()).isEqualTo(theirs.getValue());

            ByteBuffer direct =
                    ByteBuffer.allocateDirect(bytes.length).put(bytes).position(3);
            ours.reset();
            ours.update(direct);
            assertThat(ours.getValue()).isEqualTo(theirs.getValue());
            assertThat(direct.position()).isEqualTo(3);
        }
    }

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
    }

    /** The class in Ratis' jar, in a loader of its own. */
    private static Class<? extends Checksum> ratisOwn() throws IOException {
        for (URL url : Collections.list(ReplacedClasses.class.getClassLoader().getResources(NAME))) {
            if (url.toString().contains("ratis-common")) {
                try (InputStream in = url.openStream()) {
                    return new Own(in.readAllBytes()).type();
                }
            }
        }
        throw new AssertionError("Ratis has no such class any more: ours is needless");
    }

    private static final class Own extends ClassLoader {

        private final byte[] bytes;

        Own(byte[] bytes) {
            this.bytes = bytes;
        }

        Class<? extends Checksum> type() {
            return defineClass(null, bytes, 0, bytes.length).asSubclass(Checksum.class);
        }
    }
}
