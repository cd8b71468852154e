package io.millrace.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs licenses/ThirdParty.java on small jars. The build runs it on the real ones. */
class ThirdPartyTest {

    @TempDir
    Path directory;

    @Test
    void printsEachTextOnceAndCoversNativeCode() throws IOException {
        String rocksdb = jar("rocksdbjni-1.0.jar", "License.class");
        String server = jar("ratis-server-1.0.jar", "META-INF/NOTICE");
        String client = jar("ratis-client-1.0.jar", "META-INF/NOTICE");
        String own = jar("millrace-node-1.0.jar", "Node.class");

        generate(rocksdb, server, client, own).success();

        assertThat(Files.readString(output()))
                .contains("rocksdbjni-1.0.jar: RocksDB (Apache-2.0)", "The LevelDB Authors", "For Zstandard software")
                .containsOnlyOnce("content of META-INF/NOTICE")
                .doesNotContain("License.class", "millrace-node");
    }

    @Test
    void rejectsAJarWithoutAnEntryOrWithoutItsLicenseText() throws IOException {
        String unknown = jar("gson-extras-1.0.jar", "META-INF/LICENSE");
        String bare = jar("slf4j-api-1.0.jar", "Logger.class");

        assertThat(generate(unknown, bare).failure())
                .contains("gson-extras-1.0.jar has no entry", "slf4j-api-1.0.jar lacks the text of its license");
        assertThat(output()).doesNotExist();
    }

    private Path output() {
        return directory.resolve("THIRD-PARTY.txt");
    }

    private String jar(String name, String entry) throws IOException {
        Path jar = directory.resolve(name);
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar))) {
            zip.putNextEntry(new ZipEntry(entry));
            zip.write(("content of " + entry).getBytes(UTF_8));
        }
        return jar.toString();
    }

    private ControlPlane.Result generate(String... jars) {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        List<String> command = new ArrayList<>(List.of(java, "licenses/ThirdParty.java", ".."));
        command.add(output().toString());
        command.addAll(List.of(jars));
        Path module = Path.of("").toAbsolutePath();
        try (Program program = Program.start(directory.resolve("log"), module, command)) {
            return new ControlPlane.Result(program.exitCode(Await.LIMIT), program.output());
        }
    }
}
