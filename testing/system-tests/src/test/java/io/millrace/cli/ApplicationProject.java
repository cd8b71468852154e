package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A user's Maven project that depends on the shaded SDK. Maven resolves it apart from this build, with the POMs that a release
 * publishes. They lie in a repository of their own and have a version of their own, so that nothing is installed, and no jar that was
 * installed earlier is tested instead.
 */
final class ApplicationProject {

    /** The version with which a project names Millrace's artifacts. */
    static final String VERSION = version();

    static final Path SHADED_JAR =
            ManualPage.ROOT.resolve("client-sdk-shaded/target/millrace-client-sdk-shaded-" + VERSION + ".jar");
    static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    private static final String TESTED_VERSION = "0-test";

    private final Path directory;
    private final Path repository;

    /** @param files the contents of the project's files by their paths */
    ApplicationProject(Path directory, Map<String, String> files) throws IOException {
        this.directory = directory;
        repository = directory.resolve("repository");
        publish(".", "millrace-parent");
        publish("libraries/bom", "millrace-bom");
        Files.copy(SHADED_JAR, Path.of(publish("client-sdk-shaded", "millrace-client-sdk-shaded") + ".jar"));
        for (Map.Entry<String, String> file : files.entrySet()) {
            write(directory.resolve(file.getKey()), file.getValue());
        }
    }

    /** Runs Maven, which must succeed, and returns its output. */
    String maven(String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                "env",
                "MAVEN_OPTS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
                ManualPage.ROOT.resolve("mvnw").toString(),
                "-B",
                "-ntp",
                "-Dmaven.repo.local.tail=" + repository));
        command.addAll(List.of(arguments));
        try (Program maven = Program.start(directory.resolve("maven.log"), directory, command)) {
            assertThat(maven.exitCode(Duration.ofMinutes(10)))
                    .as(maven::logTail)
                    .isZero();
            return maven.output();
        }
    }

    /** Copies the POM of a module, and returns the path of its files without their extension. */
    private Path publish(String module, String artifact) throws IOException {
        Path base =
                repository.resolve(Path.of("io/millrace", artifact, TESTED_VERSION, artifact + "-" + TESTED_VERSION));
        write(Path.of(base + ".pom"), Files.readString(ManualPage.ROOT.resolve(module + "/pom.xml")));
        return base;
    }

    private static void write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(
                file,
                text.replaceAll(
                        "(millrace-[a-z-]+</artifactId>\\s*<version>)\\Q" + VERSION + "\\E<",
                        "$1" + TESTED_VERSION + "<"));
    }

    private static String version() {
        try {
            return Files.readString(ManualPage.ROOT.resolve("pom.xml")).split("</?version>", 3)[1];
        } catch (IOException e) {
            throw new IllegalStateException("cannot read the version", e);
        }
    }
}
