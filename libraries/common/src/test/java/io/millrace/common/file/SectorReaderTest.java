package io.millrace.common.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SectorReaderTest {

    private static final int PAGE = 4096;

    private final byte[] contents = new byte[100 * PAGE + 17];
    private final List<IOException> reported = new ArrayList<>();
    private Path file;
    private int failures;

    @BeforeEach
    void write(@TempDir Path directory) throws IOException {
        Arrays.fill(contents, (byte) 7);
        file = Files.write(directory.resolve("file"), contents);
    }

    @Test
    void onlyTheBadPageIsLost() throws IOException {
        SectorReader.Contents read = failing(70 * PAGE, 71 * PAGE).readAll(file);

        Arrays.fill(contents, 70 * PAGE, 71 * PAGE, (byte) 0);
        assertThat(read.bytes()).isEqualTo(contents);
        assertThat(read.complete()).isFalse();
        assertThat(reported).hasSize(1);
    }

    @Test
    void aUsedBufferGetsZerosInPlaceOfItsOldBytes() throws IOException {
        ByteBuffer target = ByteBuffer.wrap(new byte[] {1, 1, 1, 1, 1}).position(1);
        try (FileChannel channel = FileChannel.open(file)) {
            assertThat(failing(PAGE, 2 * PAGE).fill(file, channel, target, PAGE - 2))
                    .isFalse();
        }

        assertThat(target.array()).containsExactly(1, 7, 7, 0, 0);
    }

    @Test
    void aDeadDiskIsNotAskedForEveryPage() throws IOException {
        try (FileChannel channel = FileChannel.open(file)) {
            assertThat(failing(0, contents.length).fill(file, channel, ByteBuffer.allocate(contents.length), 0))
                    .isFalse();
        }

        assertThat(failures).isBetween(2, 20);
    }

    @Test
    void anInterruptionIsNoBadSector() {
        SectorReader reader = new SectorReader(
                (path, channel, target, position) -> {
                    throw new ClosedByInterruptException();
                },
                (path, cause) -> reported.add(cause));

        assertThatThrownBy(() -> reader.readAll(file)).isInstanceOf(ClosedByInterruptException.class);
        assertThat(reported).isEmpty();
    }

    /** Fails every read that touches a range. */
    private SectorReader failing(int from, int to) {
        return new SectorReader(
                (path, channel, target, position) -> {
                    if (position < to && position + target.remaining() > from) {
                        failures++;
                        throw new IOException("Input/output error");
                    }
                    return channel.read(target, position);
                },
                (path, cause) -> reported.add(cause));
    }
}
