package io.millrace.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Maven ignores the name of a test that does not exist, so {@code .ci/long-parts} is compared with the sources. */
class LongPartsTest {
    /** The tag, and then the class or the method that has it. */
    private static final Pattern LONG =
            Pattern.compile("@Tag\\(\"long\"\\).*?^ *(?:class|void) (\\w+)", Pattern.DOTALL | Pattern.MULTILINE);

    private static Map<String, String> sources;
    private static List<String> listed;

    @BeforeAll
    static void read() throws IOException {
        sources = RepositoryFiles.testSources();
        listed = Files.readAllLines(RepositoryFiles.ROOT.resolve(".ci/long-parts")).stream()
                .filter(line -> !line.startsWith("#"))
                .flatMap(line -> Stream.of(line.split(" +", -1)).skip(1))
                .filter(word -> !word.startsWith("-D"))
                .toList();
    }

    @Test
    void everyLongTestIsInAPart() {
        Stream<String> tagged = sources.entrySet().stream()
                .flatMap(source ->
                        LONG.matcher(source.getValue()).results().map(match -> source.getKey() + "#" + match.group(1)));

        assertThat(tagged).isNotEmpty().filteredOn(test -> !isListed(test)).isEmpty();
    }

    private static boolean isListed(String test) {
        String[] names = test.split("#", -1);
        boolean isClass = names[0].equals(names[1]);
        return listed.contains(names[0])
                || listed.contains(test)
                || (isClass && listed.stream().anyMatch(it -> it.startsWith(names[0] + "#")));
    }

    @Test
    void everyListedTestExists() {
        assertThat(listed).isNotEmpty().allMatch(test -> {
            String[] names = test.split("#", -1);
            return sources.containsKey(names[0])
                    && (names.length == 1 || sources.get(names[0]).contains("void " + names[1] + "("));
        });
    }
}
