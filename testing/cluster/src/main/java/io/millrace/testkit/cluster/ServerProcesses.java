package io.millrace.testkit.cluster;

import io.millrace.common.file.FileTree;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalClusterBuilder;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.TestPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/**
 * Servers in JVMs of their own, for tests that kill or freeze them, or limit their memory. They have locked ports and start
 * from the {@linkplain ProductJvm class archive}. A fatal error in their logs {@linkplain BackgroundFailures fails the test}.
 */
public final class ServerProcesses {
    private ServerProcesses() {}

    /** Returns a builder of servers whose logs stay in {@code target/clusters/NAME} until the name is used again. */
    public static LocalClusterBuilder builder(String name) {
        Path directory = Path.of("target", "clusters", name);
        try {
            FileTree.delete(directory);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete " + directory, e);
        }
        return builder(directory);
    }

    /** Returns a builder of servers that keep their data and logs in a new directory. */
    public static LocalClusterBuilder builder(Path directory) {
        BackgroundFailures.watchLogs(directory);
        return LocalCluster.builder()
                .dataDir(directory)
                .ports(TestPorts::next)
                .classPath(ProductJvm.classPath())
                .jvmOptions(ProductJvm.archiveOptions().toArray(String[]::new));
    }
}
