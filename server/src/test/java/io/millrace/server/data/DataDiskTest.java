package io.millrace.server.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.file.SpaceBudget.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DataDiskTest {
    @Test
    void theFilesOfStoresAreNotListedAndCountOnce(@TempDir Path directory) throws IOException {
        Path log = Files.createDirectories(directory.resolve("raft/log/id/current"));
        Path database = directory.resolve("groups/group-1/db");
        Path entries = Files.createDirectories(database.resolve("entries"));
        Path checkpoint = Files.createDirectories(database.resolveSibling("checkpoints/1"));
        Files.write(entries.resolve("0-4.log"), new byte[4000]);
        Files.createLink(entries.resolve("5-9.log"), Files.write(log.resolve("log_5-9"), new byte[1000]));
        Files.write(log.resolve("log_inprogress_10"), new byte[200]);
        Files.createLink(checkpoint.resolve("7.sst"), Files.write(database.resolve("7.sst"), new byte[30]));
        DiskSampler sampler = new DiskSampler(directory, new DataDisk(() -> new Disk(1, 9000), false), () -> 5000);

        sampler.sample();

        assertThat(sampler.get().usedBytes()).isEqualTo(5230);
    }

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
