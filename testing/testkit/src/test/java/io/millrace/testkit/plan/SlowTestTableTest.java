package io.millrace.testkit.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.RepositoryFiles;
import io.millrace.testkit.plan.TestPlan.SlowTest;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Keeps {@code .ci/slow-tests} equal to the sources. A class without a row would run in every build, outside the budget. */
class SlowTestTableTest {
    private static final Pattern SLOW_BY_NAME = Pattern.compile("(?!SmokeIT).*(IT|SimTest)");
    private static final Pattern TEST = Pattern.compile("@(Parameterized)?Test\\b");
    /** Without indentation, the tag belongs to the class. */
    private static final Pattern OTHER_PROFILE = Pattern.compile("(?m)^( *)@Tag\\(\"(long|external-tools)\"\\)");

    private static List<SlowTest> table;
    private static List<String> files;
    private static Map<String, String> sources;

    @BeforeAll
    static void read() throws IOException {
        table = TestPlan.parse(Files.readAllLines(RepositoryFiles.ROOT.resolve(".ci/slow-tests")));
        files = RepositoryFiles.paths();
        sources = RepositoryFiles.testSources();
    }

    @Test
    void everyRowNamesATestOnce() {
        assertThat(table).extracting(SlowTest::name).doesNotHaveDuplicates().isSubsetOf(sources.keySet());
    }

    @Test
    void everySystemTestAndSimulationHasARow() {
        List<String> listed = table.stream().map(SlowTest::name).toList();

        assertThat(sources.keySet())
                .filteredOn(SLOW_BY_NAME.asMatchPredicate())
                .isNotEmpty()
                .filteredOn(name -> !listed.contains(name) && !hasNoRegularTest(sources.get(name)))
                .as("classes to add to .ci/slow-tests")
                .isEmpty();
    }

    private static boolean hasNoRegularTest(String source) {
        List<MatchResult> tags = OTHER_PROFILE.matcher(source).results().toList();
        return tags.stream().anyMatch(tag -> tag.group(1).isEmpty())
                || (!tags.isEmpty()
                        && tags.size() >= TEST.matcher(source).results().count());
    }

    @Test
    void everyHeadingNamesFilesThatExist() {
        assertThat(table.stream().flatMap(test -> test.guards().stream()).distinct())
                .isNotEmpty()
                .filteredOn(guard -> files.stream().noneMatch(file -> TestPlan.matches(guard, file)))
                .isEmpty();
    }

    @Test
    void theCoreStaysWithinItsBudget() {
        assertThat(TestPlan.seconds(TestPlan.of(table, List.of(), 0).core()))
                .as("the seconds of the core; move a class out of it, or make one faster")
                .isBetween(1, TestPlan.MAX_CORE_SECONDS);
    }
}
