package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.resolvers.SelectedClassResolverFromClasspath;
import io.millrace.client.fake.FakeCluster;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The client beside the libraries that an application has already: frameworks pin them, and older ones than ours win. */
class ApplicationLibrariesIT {

    private static final String OLDEST = "oldest";
    private static final Path APPLICATIONS = Path.of(System.getProperty("client.applications", ""));

    /** The directories are filled by the build. */
    @ParameterizedTest
    @ValueSource(strings = {"spring-boot-4.1", OLDEST, "older-grpc-transport"})
    void recordsArePutAndRead(String application) throws Exception {
        try (FakeCluster cluster = new FakeCluster("orders", 1, "a:1")) {
            String output = run(classPath(application), cluster.portOf("a:1"));
            assertThat(output).endsWith(ProbeApplication.DONE + System.lineSeparator());
        }
    }

    @ParameterizedTest
    @CsvSource({
        "protobuf-3, has protobuf-java 3.25.9, com.google.protobuf:protobuf-java",
        "early-protobuf-4, has protobuf-java 4.26.1, com.google.protobuf:protobuf-java",
        "older-grpc-api, grpc-api 1.68.1, io.grpc:grpc-bom"
    })
    void theBuilderNamesAConflictAndBothFixes(String application, String found, String toManage) throws Exception {
        try (FakeCluster cluster = new FakeCluster("orders", 1, "a:1")) {
            assertThat(run(classPath(application), cluster.portOf("a:1")))
                    .contains("IllegalStateException", "MillraceClientBuilder.build")
                    .contains(found, toManage, "millrace-client-sdk-shaded");
        }
    }

    /** The first test takes one path through the client; this one looks at every call in it. */
    @Test
    void whatTheClientCallsIsInTheOldestLibraries() throws IOException {
        List<JarFile> jars = new ArrayList<>();
        for (String entry : classPath(OLDEST).split(File.pathSeparator)) {
            boolean matters = entry.contains("millrace-") || entry.contains(OLDEST);
            if (matters && entry.endsWith(".jar") && !entry.contains("netty")) {
                jars.add(new JarFile(entry));
            }
        }
        Set<String> missing = new TreeSet<>();
        int calls = ArchConfiguration.withThreadLocalScope(configuration -> {
            // Only the JDK: our own libraries lie on this test's class path.
            configuration.setClassResolver(SelectedClassResolverFromClasspath.class);
            configuration.setClassResolverArguments("java");
            List<JavaCodeUnitAccess<?>> toLibraries = new ClassFileImporter()
                    .importJars(jars).stream()
                            .filter(type -> type.getPackageName().startsWith("io.millrace."))
                            .flatMap(type -> type.getCodeUnitAccessesFromSelf().stream())
                            .filter(call -> isOfALibrary(call.getTargetOwner()))
                            .<JavaCodeUnitAccess<?>>map(call -> call)
                            .toList();
            toLibraries.stream()
                    .filter(call -> call.getTarget().resolveMember().isEmpty())
                    .forEach(call -> missing.add(call.getTarget().getFullName() + ", called by "
                            + call.getOriginOwner().getName()));
            return toLibraries.size();
        });
        assertThat(calls).isGreaterThan(10_000);
        assertThat(missing).isEmpty();
    }

    private static boolean isOfALibrary(JavaClass type) {
        return type.getPackageName().startsWith("com.google.protobuf")
                || type.getPackageName().startsWith("io.grpc");
    }

    /** So that the tests above cannot pass with our own libraries. */
    @Test
    void olderLibrariesTakeThePlaceOfOurs() throws IOException {
        String path = classPath(OLDEST);
        assertThat(path).doesNotContain("protobuf-java-").doesNotContain("grpc-core-");
        assertThat(path).contains("oldest/protobuf-java.jar").contains("oldest/grpc-core.jar");
    }

    private static String run(String classPath, int port) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        classPath,
                        ProbeApplication.class.getName(),
                        String.valueOf(port))
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        process.waitFor();
        return output;
    }

    /** The application, its libraries, and what the client brings besides. */
    private static String classPath(String application) throws IOException {
        List<Path> pinned;
        try (var files = Files.list(APPLICATIONS.resolve(application))) {
            pinned = files.sorted().toList();
        }
        List<String> ours = Arrays.stream(
                        System.getProperty("client.module.path").split(File.pathSeparator))
                .filter(jar -> pinned.stream().noneMatch(library -> isOlder(library, Path.of(jar))))
                .toList();
        String probe = Path.of("target", "test-classes").toAbsolutePath().toString();
        return List.of(List.of(probe), pinned.stream().map(Path::toString).toList(), ours).stream()
                .flatMap(List::stream)
                .collect(Collectors.joining(File.pathSeparator));
    }

    /** {@code grpc-core.jar} stands for {@code grpc-core-1.85.1.jar}, not for {@code grpc-core-other-1.jar}. */
    private static boolean isOlder(Path library, Path jar) {
        String name = String.valueOf(library.getFileName()).replace(".jar", "");
        return String.valueOf(jar.getFileName()).matches(name + "-[0-9].*");
    }
}
