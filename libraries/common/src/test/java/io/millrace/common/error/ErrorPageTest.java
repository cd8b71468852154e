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

/** Generates docs/reference/errors.md from ErrorCode and its comments. Run with -Dupdate to rewrite the page. */
class ErrorPageTest {

    private static final Path PAGE = Path.of("../..", "docs", "reference", "errors.md");
    private static final Path SOURCE = Path.of("src/main/java/io/millrace/common/error/ErrorCode.java");
    private static final Pattern CODE = Pattern.compile("/\\*\\* (.+) \\*/\\s+([A-Z_]+)\\(");

    private static final String HEAD = """
            # Errors

            Every error has a code and a message that names the invalid value and the remedy. The Java SDK reports the
            code in `MillraceException.code()`, and gRPC reports it in the `ErrorDetail` of the status. Kinesis clients
            receive the exception in the last column.

            The Java SDK retries automatically, where a retry can succeed, until its timeout expires. Programs that call
            gRPC directly should follow the Retry column:

            * **no**: Do not retry, because the same request would be rejected again.
            * **later**: Retry the same request with exponential backoff.
            * **elsewhere**: Retry immediately on another server, or after refreshing the stream's list of shards.

            This page is generated from `ErrorCode`.

            | Code | Meaning | Retry | gRPC status | Kinesis exception |
            |---|---|---|---|---|
            """;

    @Test
    void thePageSaysWhatTheTableSays() throws IOException {
        String page = markdown();
        if (System.getProperty("update") != null) {
            Files.writeString(PAGE, page);
        }
        assertThat(Files.readString(PAGE))
                .as("docs/reference/errors.md; rewrite it with -Dtest=ErrorPageTest -Dupdate")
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
