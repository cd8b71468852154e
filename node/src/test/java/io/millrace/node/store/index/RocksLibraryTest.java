package io.millrace.node.store.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.env.SystemEnvironment;
import io.millrace.node.store.files.Disk;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RocksLibraryTest {

    private static final String OPEN = "open";

    @TempDir
    Path temporary;

    @Test
    void aKilledProcessLeavesNothingBehind() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Djava.io.tmpdir=" + temporary,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Killed.class.getName())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(Killed.STATUS);
        assertThat(output).contains(OPEN);
        assertThat(temporary).isEmptyDirectory();
    }

    /** Uses RocksDB and ends as by a signal: nothing that is to run at the end does. */
    static final class Killed {

        static final int STATUS = 137;

        private Killed() {}

        public static void main(String[] args) {
            RocksShared shared = new RocksShared(StoreConfig.DEFAULT, Disk.SYSTEM, new SystemEnvironment());
            System.out.println(shared.cache().getUsage() >= 0 ? OPEN : "");
            Runtime.getRuntime().halt(STATUS);
        }
    }
}
