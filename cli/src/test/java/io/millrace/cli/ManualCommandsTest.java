package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;

/** The command line takes each command that the manual names, also in its sentences. {@link ManualIT} runs those in blocks. */
class ManualCommandsTest {

    private static final Path ROOT = Path.of("..");
    private static final Pattern BLOCK =
            Pattern.compile("^ *```(\\w*)\n(.*?)^ *```|^ {4,}(\\S[^\n]*\n)", Pattern.MULTILINE | Pattern.DOTALL);
    private static final Pattern INLINE = Pattern.compile("`([^`\n]+)`");
    /** What precedes the word when it names a namespace, a container, a secret or a Helm release. */
    private static final String BEFORE_A_NAME = "-[nc] |generic |helm install |helm test |\\.sh ";
    /** From the program's name to the end of its command, where that is not in quotes. */
    private static final Pattern COMMAND = Pattern.compile(
            "(?<![\\w/-])(?<!" + BEFORE_A_NAME + ")(?:\\./)?millrace ((?:'[^']*'|\"[^\"]*\"|\\\\\n|[^'\"|;&#>)\n])+)");

    private static final Pattern WORD = Pattern.compile("(?:'[^']*'|\"[^\"]*\"|[^\\s'\"\\\\])+");

    private static final Pattern QUOTED = Pattern.compile("'([^']*)'|\"([^\"]*)\"");

    static Stream<Path> pages() throws IOException {
        try (Stream<Path> docs =
                Files.walk(ROOT.resolve("docs")).filter(path -> !path.startsWith(ROOT.resolve("docs/adr")))) {
            return Stream.concat(
                    docs.filter(page -> page.toString().endsWith(".md")),
                    Stream.of(ROOT.resolve("README.md"), ROOT.resolve("CONTRIBUTING.md")))
                    // The generated reference has synopses, which are not commands.
                    .filter(page -> !page.endsWith("commands.md"))
                    .sorted()
                    .toList()
                    .stream();
        }
    }

    @ParameterizedTest
    @MethodSource("pages")
    void commandsOfThePageExist(Path page) throws IOException {
        String text = Files.readString(page);
        Matcher block = BLOCK.matcher(text);
        while (block.find()) {
            String language = block.group(1);
            String script = language == null ? block.group(3) : language.matches("|sh") ? block.group(2) : "";
            for (List<String> command : commands(script)) {
                assertThatCode(() -> parse(command))
                        .as("%s: millrace %s", page, command)
                        .doesNotThrowAnyException();
            }
        }
        Matcher inline = INLINE.matcher(BLOCK.matcher(text).replaceAll(""));
        while (inline.find()) {
            for (List<String> command : commands(inline.group(1))) {
                assertThatCode(() -> parseName(command))
                        .as("%s: millrace %s", page, command)
                        .doesNotThrowAnyException();
            }
        }
    }

    /** The check itself. */
    @Test
    void findsCommandsWithTheirWords() {
        assertThat(commands("""
                        ./millrace put orders '{"id": 7}' --key customer-7   # a remark
                        until millrace health; do sleep 1; done
                        IT=$(millrace stream list) && echo "$IT" | millrace put -f - \\
                            --skip 1
                        millrace_metric is none"""))
                .containsExactly(
                        List.of("put", "orders", "{\"id\": 7}", "--key", "customer-7"),
                        List.of("health"),
                        List.of("stream", "list"),
                        List.of("put", "-f", "-", "--skip", "1"));
        assertThatCode(() -> parse(List.of("stream", "scale", "orders", "--shards", "4")))
                .isInstanceOf(CommandLine.ParameterException.class);
    }

    private static List<List<String>> commands(String text) {
        List<List<String>> found = new ArrayList<>();
        Matcher command = COMMAND.matcher(text + "\n");
        while (command.find()) {
            found.add(words(command.group(1)));
        }
        return found;
    }

    /** As a shell splits them: what is in quotes is one. */
    private static List<String> words(String command) {
        List<String> words = new ArrayList<>();
        Matcher word = WORD.matcher(command);
        while (word.find()) {
            words.add(QUOTED.matcher(word.group())
                    .replaceAll(quoted ->
                            Matcher.quoteReplacement(quoted.group(1) == null ? quoted.group(2) : quoted.group(1))));
        }
        return words;
    }

    private static void parse(List<String> command) {
        String[] words = command.toArray(new String[0]);
        MillraceCommand.commandLine(words).parseArgs(words);
    }

    /** A sentence may name a command without what it needs. */
    private static void parseName(List<String> command) {
        try {
            parse(command);
        } catch (MissingParameterException named) {
            assertThat(named.getMissing()).isNotEmpty();
        }
    }
}
