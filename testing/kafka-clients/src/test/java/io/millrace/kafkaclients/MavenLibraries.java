package io.millrace.kafkaclients;

import io.millrace.testkit.ProcessLock;
import io.millrace.testkit.Program;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;

/**
 * The libraries of a program that runs in its own JVM, as {@code src/tools/NAME/pom.xml} names them. They are resolved
 * apart from the build, so the program gets the versions that its users get.
 */
public final class MavenLibraries {

    private static final Path WRAPPER =
            Path.of("..", "..", "mvnw").toAbsolutePath().normalize();

    private MavenLibraries() {}

    /** Returns the class path. Maven is run only if the POM has changed. */
    public static String classPath(String name) {
        return ProcessLock.holding(Path.of("target", "tools", name + ".lock"), () -> resolve(name));
    }

    private static String resolve(String name) {
        try {
            Path pom = Path.of("src", "tools", name, "pom.xml");
            String text = Files.readString(pom);
            Path home = Path.of("target", "tools", name + "-" + Integer.toHexString(text.hashCode()))
                    .toAbsolutePath();
            Path result = home.resolve("class-path.txt");
            if (!Files.exists(result)) {
                Files.writeString(Files.createDirectories(home).resolve("pom.xml"), text);
                List<String> command = List.of(
                        WRAPPER.toString(),
                        "-B",
                        "-q",
                        "-f",
                        home.resolve("pom.xml").toString(),
                        "dependency:build-classpath",
                        "-DincludeScope=runtime",
                        "-Dmdep.outputFile=" + result);
                try (Program maven = Program.start(home.resolve("maven.log"), WRAPPER.getParent(), command)) {
                    if (maven.exitCode(Duration.ofMinutes(5)) != 0) {
                        throw new IllegalStateException("Maven could not resolve " + pom + maven.logTail());
                    }
                }
            }
            return Files.readString(result).strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Compiles {@code src/tools/NAME/MAIN.java} into a directory, and returns the command that runs it. */
    static List<String> compile(String name, String mainClass, Path directory, String... arguments) {
        return compile(name, List.of(name + "/" + mainClass), mainClass, directory, arguments);
    }

    /** @param sources paths below {@code src/tools}, without their extension; their classes precede the libraries */
    static List<String> compile(
            String name, List<String> sources, String mainClass, Path directory, String... arguments) {
        String libraries = classPath(name);
        List<String> options = new ArrayList<>(List.of("-proc:none", "-cp", libraries, "-d", directory.toString()));
        sources.forEach(source -> options.add("src/tools/" + source + ".java"));
        if (ToolProvider.getSystemJavaCompiler().run(null, null, null, options.toArray(String[]::new)) != 0) {
            throw new IllegalStateException("The sources " + sources + " do not compile.");
        }
        List<String> command = java(name, mainClass, arguments);
        command.set(command.indexOf(libraries), directory + File.pathSeparator + libraries);
        return command;
    }

    /** Returns the command that runs a main class with these libraries in a small JVM. */
    public static List<String> java(String name, String mainClass, String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:TieredStopAtLevel=1",
                // Verifying the classes of another project would only slow its start.
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote",
                "-XX:+UseSerialGC",
                "-cp",
                classPath(name),
                mainClass));
        command.addAll(List.of(arguments));
        return command;
    }
}
