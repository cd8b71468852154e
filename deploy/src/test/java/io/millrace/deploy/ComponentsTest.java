package io.millrace.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs advisories/Components.java on small jars. A release runs it on the real ones. */
class ComponentsTest {

    @TempDir
    Path directory;

    @BeforeEach
    void writeJars() throws IOException {
        Path library = jar("repository/org/example/rpc/2.0/rpc-2.0.jar", "io.netty", "netty-handler");
        Path own = jar("target/millrace-node-1.0.jar", "io.millrace", "millrace-node");
        Files.writeString(directory.resolve("jars.txt"), library + File.pathSeparator + own);
    }

    @Test
    void listsTheLibrariesThatAreShadedIntoAJar() throws IOException {
        String list = list("org.example:rpc:2.0  org.example:codec:3.0").success();

        assertThat(new ObjectMapper().readTree(list).findValuesAsText("purl"))
                .containsExactly(
                        "pkg:maven/io.netty/netty-handler@1.0",
                        "pkg:maven/org.example/codec@3.0",
                        "pkg:maven/org.example/rpc@2.0");
    }

    @Test
    void rejectsTheHiddenLibrariesOfAnotherVersion() throws IOException {
        assertThat(list("org.example:rpc:1.9  org.example:codec:3.0").failure())
                .contains("names org.example:rpc:1.9, which is not distributed");
    }

    private Path jar(String path, String group, String artifact) throws IOException {
        Path jar = directory.resolve(path);
        Files.createDirectories(jar.getParent());
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar))) {
            zip.putNextEntry(new ZipEntry("META-INF/maven/" + group + "/" + artifact + "/pom.properties"));
            zip.write(("groupId=" + group + "\nartifactId=" + artifact + "\nversion=1.0\n").getBytes(UTF_8));
        }
        return jar;
    }

    private ControlPlane.Result list(String hidden) throws IOException {
        Files.writeString(directory.resolve("hidden.txt"), hidden);
        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                Path.of("advisories/Components.java").toAbsolutePath().toString(),
                "hidden.txt",
                "repository",
                "jars.txt");
        try (Program program = Program.start(directory.resolve("log"), directory, command)) {
            return new ControlPlane.Result(program.exitCode(Await.LIMIT), program.output());
        }
    }
}
