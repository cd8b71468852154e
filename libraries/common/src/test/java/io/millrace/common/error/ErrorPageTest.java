package io.millrace.common.error;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Writes docs/errors.md from the table of errors and its comments. Run with -Dupdate to rewrite the page. */
class ErrorPageTest {

    private static final Path PAGE = Path.of("../..", "docs", "errors.md");
    private static final Path SOURCE = Path.of("src/main/java/io/millrace/common/error/ErrorCode.java");
    private static final Pattern CODE = Pattern.compile("/\\*\\* (.+) \\*/\\s+([A-Z_]+)\\(");

    private static final String HEAD = """
            # Errors

            Each error has a code and a sentence that names the bad value and what to do. The Java SDK has the code in `MillraceException.code()`, gRPC in the `ErrorDetail`
            of the status. Kinesis clients get the exception of the last column.

            The Java SDK tries again by itself where that can help, until its time limit ends. Programs that call gRPC themselves go by the third column:

            * **no**: the same call will be refused again.
            * **later**: wait a little, longer each time, and send the same call again.
            * **elsewhere**: ask another server, or read the stream's shards again, and send it at once.

            This page is generated from `ErrorCode`.

            | Code | Meaning | Try again | gRPC status | Kinesis exception |
            |---|---|---|---|---|
            """;

    @Test
    void thePageSaysWhatTheTableSays() throws IOException {
        String page = markdown();
        if (System.getProperty("update") != null) {
            Files.writeString(PAGE, page);
        }
        assertThat(Files.readString(PAGE))
                .as("docs/errors.md; rewrite it with -Dtest=ErrorPageTest -Dupdate")
                .isEqualTo(page);
    }

    private static String markdown() throws IOException {
        StringBuilder page = new StringBuilder(HEAD);
        Set<ErrorCode> left = EnumSet.allOf(ErrorCode.class);
        Matcher matcher = CODE.matcher(Files.readString(SOURCE));
        while (matcher.find()) {
            ErrorCode code = ErrorCode.valueOf(matcher.group(2));
            left.remove(code);
            page.append("| `%s` | %s | %s | `%s` | `%s` |%n"
                    .formatted(
                            code, matcher.group(1), again(code.retry()), code.grpcStatus(), code.kinesisException()));
        }
        assertThat(left).as("codes without a comment in one line").isEmpty();
        return page.toString().replace("\r\n", "\n");
    }

    private static String again(Retry retry) {
        return switch (retry) {
            case NEVER -> "no";
            case BACKOFF -> "later";
            case REDIRECT -> "elsewhere";
        };
    }
}
