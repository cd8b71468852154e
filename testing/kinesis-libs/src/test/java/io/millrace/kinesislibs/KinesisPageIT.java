package io.millrace.kinesislibs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The Java of the pages on Kinesis is compiled as it stands, with the KCL and the KPL that it is for. */
class KinesisPageIT {

    private static final Pattern BLOCK = Pattern.compile("^```java\n(.*?)^```", Pattern.MULTILINE | Pattern.DOTALL);

    private static final String CLASS = """
            import software.amazon.kinesis.producer.*;
            import java.net.URI;
            import software.amazon.awssdk.auth.credentials.*;
            import software.amazon.awssdk.services.cloudwatch.*;
            import software.amazon.awssdk.services.dynamodb.*;
            import software.amazon.awssdk.services.kinesis.*;
            import software.amazon.kinesis.common.*;

            class Snippet%d {
                void snippet(AwsCredentialsProvider credentials) {
            %s
                }
            }
            """;

    @ParameterizedTest
    @ValueSource(strings = {"docs/build/kinesis.md", "docs/build/kcl.md"})
    void javaOfThePageCompiles(String page, @TempDir Path directory) throws IOException {
        List<String> snippets = BLOCK.matcher(Files.readString(Path.of("../..", page)))
                .results()
                .map((MatchResult block) -> block.group(1))
                .toList();
        assertThat(snippets).isNotEmpty();
        for (int i = 0; i < snippets.size(); i++) {
            Path source =
                    Files.writeString(directory.resolve("Snippet" + i + ".java"), CLASS.formatted(i, snippets.get(i)));
            StringWriter out = new StringWriter();
            int status = ToolProvider.findFirst("javac")
                    .orElseThrow()
                    .run(
                            new PrintWriter(out),
                            new PrintWriter(out),
                            // The class path of the applications, which Maven writes before integration tests.
                            "@" + Path.of("target", "applications.args").toAbsolutePath(),
                            "-proc:none",
                            "-d",
                            directory.toString(),
                            source.toString());
            assertThat(status).as("%s", out).isZero();
        }
    }
}
