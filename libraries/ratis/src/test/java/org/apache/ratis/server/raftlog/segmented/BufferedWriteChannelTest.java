package org.apache.ratis.server.raftlog.segmented;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BufferedWriteChannelTest {
    @Test
    void relaxedDurabilityLeavesTheSyncToAnotherThread(@TempDir Path groupDir) throws IOException {
        Path file = Files.createDirectories(groupDir.resolve("current")).resolve("log_inprogress_7");
        ExecutorService syncs = Executors.newSingleThreadExecutor();
        CompletableFuture<Void> diskIsFree = new CompletableFuture<>();
        syncs.execute(diskIsFree::join);
        try (BufferedWriteChannel channel = BufferedWriteChannel.open(file.toFile(), false, ByteBuffer.allocate(100))) {
            channel.writeToBuffer(10, buffer -> buffer.put(new byte[10]));
            CompletableFuture<Void> synced = channel.asyncFlush(syncs);
            assertThat(file).hasSize(10);
            assertThat(synced).isNotDone();
            assertThat(syncedBytes(groupDir)).isZero();
            diskIsFree.complete(null);
            synced.join();
            assertThat(syncedBytes(groupDir)).isEqualTo(10);
        } finally {
            diskIsFree.complete(null);
            syncs.shutdown();
        }
    }

    @Test
    void aFileThatHasLostItsNameIsNotReportedAsSynced(@TempDir Path groupDir) throws IOException {
        Path file = Files.createDirectories(groupDir.resolve("current")).resolve("log_inprogress_7");
        try (BufferedWriteChannel channel = BufferedWriteChannel.open(file.toFile(), false, ByteBuffer.allocate(100))) {
            channel.writeToBuffer(10, buffer -> buffer.put(new byte[10]));
            channel.flush();
            Files.delete(file);
            channel.writeToBuffer(10, buffer -> buffer.put(new byte[10]));

            assertThatThrownBy(channel::flush).hasMessageContaining("log_inprogress_7 has been deleted");
            assertThat(syncedBytes(groupDir)).isEqualTo(10);
        }
    }

    /** The flight recorder reports each sync with its path. */
    @Test
    void theDirectoryEntryOfANewFileIsSyncedBeforeItsFirstEntry(@TempDir Path groupDir) throws IOException {
        Path current = Files.createDirectories(groupDir.resolve("current"));
        Path events = groupDir.resolve("events.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withThreshold(Duration.ZERO);
            recording.start();
            BufferedWriteChannel.open(current.resolve("log_inprogress_7").toFile(), false, ByteBuffer.allocate(100))
                    .close();
            recording.stop();
            recording.dump(events);
        }
        assertThat(RecordingFile.readAllEvents(events))
                .extracting(event -> event.getString("path"))
                .contains(current.toString());
    }

    private static long syncedBytes(Path groupDir) throws IOException {
        return ByteBuffer.wrap(Files.readAllBytes(groupDir.resolve("log-synced")))
                .getLong(Long.BYTES);
    }
}
