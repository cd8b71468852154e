package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalClusterBuilder;
import io.millrace.local.LocalServer;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Loaded classes of a server in a file (a class data archive of the JVM), made once a test run by a server that is started and
 * stopped for it. Processes that live for seconds otherwise spend more than a third of the CPU of their start on loading the same
 * classes, a hundred times a run.
 *
 * <p>The JVM archives from jars alone. Where some module of the class path is a directory (in an IDE) servers start without.
 */
public final class ServerClasses {

    private static final ServerClasses CURRENT = new ServerClasses();

    private final String classPath;
    private final String classPathWithTests;
    private final boolean jarsOnly;
    private boolean made;

    private ServerClasses() {
        List<Path> others = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(Path::of)
                .filter(entry -> !isOfTheseTests(entry))
                .toList();
        classPath = String.join(
                File.pathSeparator, others.stream().map(Path::toString).toList());
        // The archive is for every class path that begins with its own.
        classPathWithTests = classPath + File.pathSeparator + System.getProperty("java.class.path");
        jarsOnly = others.stream().noneMatch(Files::isDirectory);
    }

    /** Lets the servers of this cluster use the archive; the first call makes it, which takes seconds. Any thread. */
    static LocalClusterBuilder use(LocalClusterBuilder builder) {
        return CURRENT.archived(builder);
    }

    /** Options of a JVM that runs some other program of these classes or of the tests. Any thread. */
    public static List<String> options() {
        List<String> options = new ArrayList<>(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
        if (CURRENT.jarsOnly) {
            CURRENT.makeOnce();
            options.addAll(CURRENT.archiveOptions());
        }
        options.addAll(List.of("-cp", CURRENT.classPathWithTests));
        return options;
    }

    private List<String> archiveOptions() {
        return List.of("-XX:SharedArchiveFile=" + archive(), "-Xshare:auto");
    }

    private LocalClusterBuilder archived(LocalClusterBuilder builder) {
        if (!jarsOnly) {
            return builder;
        }
        makeOnce();
        return builder.classPath(classPath).jvmOptions(archiveOptions().toArray(String[]::new));
    }

    /** Several JVMs run these tests; the first makes the file for all. */
    private synchronized void makeOnce() {
        if (made) {
            return;
        }
        try {
            Files.createDirectories(archive().getParent());
            try (FileChannel file = FileChannel.open(
                            archive().resolveSibling("server-classes.lock"),
                            StandardOpenOption.CREATE,
                            StandardOpenOption.WRITE);
                    FileLock lock = file.lock()) {
                assertThat(lock.isValid()).isTrue();
                if (!isOfThisBuild()) {
                    make();
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        made = true;
    }

    /** The JVM takes no archive of jars that have changed since. */
    private boolean isOfThisBuild() {
        long written = archive().toFile().lastModified();
        return Stream.of(classPath.split(File.pathSeparator)).allMatch(jar -> new File(jar).lastModified() < written);
    }

    private void make() {
        LocalCluster cluster = LocalCluster.builder()
                .servers(3)
                .classPath(classPath)
                .shortLived()
                // Relative to the working directory, which each server has its own of.
                .jvmOptions("-XX:ArchiveClassesAtExit=classes.jsa")
                .start();
        try (cluster;
                MillraceClient client = MillraceClient.builder()
                        .endpoints(cluster.endpoints())
                        .plaintext()
                        .build()) {
            client.admin().createStream("any", 1);
            client.admin().awaitActive("any", Duration.ofSeconds(60));
            client.put("any", "key", new byte[1]);
            LocalServer server = cluster.server(0);
            // The JVM writes the archive as it exits. On a busy machine, stop() would kill it before it has finished.
            ProcessHandle.of(server.pid()).orElseThrow().destroy();
            assertThat(server.awaitExit(Duration.ofMinutes(5)))
                    .as("the server writes its class archive and exits")
                    .isTrue();

            Files.createDirectories(archive().getParent());
            Files.move(server.logFile().resolveSibling("classes.jsa"), archive(), StandardCopyOption.REPLACE_EXISTING);
            for (int i = 1; i < 3; i++) {
                cluster.server(i).kill();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Path archive() {
        return Path.of("target", "server-classes.jsa").toAbsolutePath();
    }

    private static boolean isOfTheseTests(Path entry) {
        return entry.startsWith(Path.of("target").toAbsolutePath());
    }
}
