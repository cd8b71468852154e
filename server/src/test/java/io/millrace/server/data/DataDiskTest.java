package io.millrace.server.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.file.SpaceBudget.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DataDiskTest {

    @ParameterizedTest
    @CsvSource({"false, 35, 15, 93", "true, 35, 15, 30", "true, 1, 49, 98", "true, 100, 450, 80"})
    void aSharedDiskFillsOnlyWithTheServersOwnFiles(
            boolean isShared, long free, int own, long percent, @TempDir Path directory) throws IOException {
        Files.write(directory.resolve("records"), new byte[own]);
        DiskSampler sampler = new DiskSampler(directory, new DataDisk(() -> new Disk(free, 500), isShared), () -> 0);
        sampler.sample();
        assertThat(Math.round(100 * sampler.get().fill())).isEqualTo(percent);
    }
}
