package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.local.LocalClusterBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A small file system in memory, mounted where a server keeps its data. Needs root. */
public final class SmallDisk implements AutoCloseable {

    private final Path mountPoint;

    private SmallDisk(Path mountPoint) {
        this.mountPoint = mountPoint;
    }

    public static SmallDisk mount(Path mountPoint, int mebibytes) throws IOException {
        assumeTrue("root".equals(System.getProperty("user.name")), "mounting a small disk needs root");
        Files.createDirectories(mountPoint);
        run("mount", "-t", "tmpfs", "-o", "size=" + mebibytes + "m", "tmpfs", mountPoint.toString());
        return new SmallDisk(mountPoint);
    }

    /** Returns a builder of servers that count their whole disks, as in production. */
    static LocalClusterBuilder cluster(String name) {
        return ClusterUnderTest.builder(name).setting("data.shared-disk", "false");
    }

    /** Returns the share of the space that is in use. */
    public double used() {
        return 1
                - (double) mountPoint.toFile().getUsableSpace()
                        / (double) mountPoint.toFile().getTotalSpace();
    }

    /** Puts a file of that size there, which stays. */
    void fill(int mebibytes) throws IOException {
        Path file = Files.createDirectories(mountPoint.resolve("others")).resolve("file");
        Files.write(file, new byte[mebibytes << 20]);
    }

    /** Takes all free space, as another program could. */
    void fillUp() throws IOException {
        Path file = Files.createDirectories(mountPoint.resolve("others")).resolve("rest");
        try {
            Files.write(file, new byte[Math.toIntExact(mountPoint.toFile().getTotalSpace())]);
        } catch (IOException expected) {
            assertThat(expected).hasMessageContaining("No space left");
        }
    }

    /** Makes the file system that large; what is on it stays. */
    void grow(int mebibytes) throws IOException {
        run("mount", "-o", "remount,size=" + mebibytes + "m", mountPoint.toString());
    }

    @Override
    public void close() throws IOException {
        run("umount", "-l", mountPoint.toString());
    }

    private static void run(String... command) throws IOException {
        Process process = new ProcessBuilder(List.of(command)).inheritIO().start();
        try {
            if (!process.waitFor(30, TimeUnit.SECONDS) || process.exitValue() != 0) {
                throw new IOException(String.join(" ", command) + " failed");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}
