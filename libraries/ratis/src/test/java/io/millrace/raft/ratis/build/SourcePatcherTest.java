package io.millrace.raft.ratis.build;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.hash.MessageDigests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SourcePatcherTest {

    private static final String FILE = "org/apache/ratis/server/A.java";

    @TempDir
    private Path directory;

    private Path jar;
    private String checksum;

    @BeforeEach
    void writeSources() throws IOException {
        jar = directory.resolve("sources.jar");
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar))) {
            zip.putNextEntry(new ZipEntry(FILE));
            zip.write("package a;\nfinal class A {\nthree\nfour\n}\n".getBytes(UTF_8));
        }
        checksum = HexFormat.of().formatHex(MessageDigests.sha256().digest(Files.readAllBytes(jar)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\n", "\r\n"})
    void numbersReferToTheOriginal(String newline) throws Exception {
        patch("Why.\n== A after 2\none\ntwo\n== A replace 4-4\nlast\n".replace("\n", newline));

        assertThat(directory.resolve("out").resolve(FILE))
                .content()
                .contains("Modified by")
                .endsWith("@Patched final class A {\none\ntwo\nthree\nlast\n}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"== A replace 2-4\n== A after 3", "== A after 6", "== B after 1", "== A before 1"})
    void anEditThatDoesNotFitFailsTheBuild(String edits) {
        assertThatThrownBy(() -> patch(edits)).hasMessageContaining("in 01.edits");
    }

    @Test
    void otherSourcesAreRejected() {
        checksum = "00";
        assertThatThrownBy(() -> patch("")).hasMessageContaining("the patches are for 00");
    }

    private void patch(String edits) throws Exception {
        Files.writeString(directory.resolve("01.edits"), edits);
        SourcePatcher.main(
                jar.toString(),
                checksum,
                directory.toString(),
                directory.resolve("out").toString());
    }
}
