package io.millrace.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Needs;
import io.millrace.testkit.NpmPackage;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

/** The files that browsers get are committed, so that a JDK alone builds the product. They must be those that the sources give. */
class BuiltFilesIT {

    private static final Path SOURCES = Path.of("src", "main", "web");
    private static final Path BUILT = Path.of("src", "main", "resources", "io", "millrace", "console", "web");
    private static final int MAX_SCRIPT_BYTES = 60_000;

    @Test
    @Needs(Tool.NODE)
    void areThoseOfTheSources() throws IOException {
        Path home = NpmPackage.install(SOURCES);
        copySources(home);
        Path out = home.resolve("built");
        try (Program build = Program.start(
                Path.of("target", "web.log"),
                home,
                List.of("node", "node_modules/vite/bin/vite.js", "build", "--outDir", "built"))) {
            assertThat(build.exitCode(Duration.ofMinutes(1))).as(build::logTail).isZero();
        }
        for (String file : names(out)) {
            assertThat(BUILT.resolve(file))
                    .as("run `npm ci && npm run build` in endpoints/console/src/main/web")
                    .hasSameBinaryContentAs(out.resolve(file));
        }
        assertThat(names(BUILT)).isEqualTo(names(out));
    }

    @Test
    void theScriptIsSmall() throws IOException {
        ByteArrayOutputStream sent = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(sent)) {
            gzip.write(Files.readAllBytes(BUILT.resolve("console.js")));
        }
        assertThat(sent.size()).isLessThan(MAX_SCRIPT_BYTES);
    }

    private static void copySources(Path home) throws IOException {
        try (Stream<Path> files = Files.walk(SOURCES)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path relative = SOURCES.relativize(file);
                if (!relative.startsWith("node_modules")) {
                    Path copy = home.resolve(relative);
                    Files.createDirectories(copy.getParent());
                    Files.copy(file, copy, StandardCopyOption.REPLACE_EXISTING);
                }
            }
        }
    }

    private static List<String> names(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }
}
