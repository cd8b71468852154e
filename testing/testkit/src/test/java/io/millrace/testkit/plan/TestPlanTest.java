package io.millrace.testkit.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.testkit.plan.TestPlan.SlowTest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TestPlanTest {
    private static final int BUDGET = TestPlan.CHANGED_SECONDS + TestPlan.ROTATING_SECONDS;
    private static final int LONGEST = 2 * TestPlan.ROTATING_SECONDS;

    /** Returns a core, one long test, and ten tests for each area. */
    private static List<SlowTest> table(int areas) {
        List<String> lines = new ArrayList<>(List.of("[core]", "CoreIT, 900", "[long/]", "LongIT, " + LONGEST));
        for (int area = 0; area < areas; area++) {
            lines.add("[area" + area + "/ elsewhere/Class" + area + ".java]");
            for (int test = 0; test < 10; test++) {
                lines.add("Area" + area + "Test" + test + "IT, " + (5 + 7 * test));
            }
        }
        return TestPlan.parse(lines);
    }

    private static List<List<String>> changesOfAreas(int areas) {
        return IntStream.range(0, areas)
                .mapToObj(area -> List.of("module/src/main/java/area" + area + "/Some.java"))
                .toList();
    }

    @Test
    void aChangeSelectsItsOwnTestsAndThenThoseThatGuardIt() {
        List<String> files = List.of("module/elsewhere/Class3.java", "module/test/Area7Test9IT.java");

        TestPlan plan = TestPlan.of(table(50), List.of(files), 1);

        assertThat(plan.core()).extracting(SlowTest::name).containsExactly("CoreIT");
        assertThat(plan.changed())
                .hasSize(11)
                .first()
                .extracting(SlowTest::name)
                .isEqualTo("Area7Test9IT");
        assertThat(plan.changed().subList(1, 11)).allMatch(test -> test.name().startsWith("Area3Test"));
    }

    @Test
    void aHeadingCanNameAWholePath() {
        List<SlowTest> table = TestPlan.parse(List.of("[^millrace$]", "LauncherIT, 80"));

        assertThat(TestPlan.of(table, List.of(List.of("millrace")), 1).changed())
                .hasSize(1);
        assertThat(TestPlan.of(table, List.of(List.of("io/millrace", "millrace/a")), 1)
                        .changed())
                .isEmpty();
    }

    @Test
    void theNewestChangeComesFirstAndTheRotationKeepsItsShare() {
        TestPlan plan = TestPlan.of(table(50), changesOfAreas(50), 1);

        assertThat(plan.changed().subList(0, 10)).allMatch(test -> test.name().startsWith("Area0Test"));
        assertThat(plan.changed()).noneMatch(test -> test.name().startsWith("Area49Test"));
        assertThat(plan.affected()).anyMatch(test -> test.name().startsWith("Area49Test"));
        assertThat(TestPlan.seconds(plan.rotating())).isGreaterThanOrEqualTo(TestPlan.ROTATING_SECONDS);
    }

    @ParameterizedTest
    @ValueSource(ints = {20, 200})
    void theCostDoesNotGrowWithTheTableAndEveryTestIsNamedOnce(int areas) {
        List<SlowTest> table = table(areas);
        for (int changed : List.of(0, 2, areas)) {
            TestPlan plan = TestPlan.of(table, changesOfAreas(changed), changed);

            List<SlowTest> all = new ArrayList<>(plan.changed());
            all.addAll(plan.rotating());
            assertThat(TestPlan.seconds(all)).isBetween(BUDGET, BUDGET + LONGEST);
            all.addAll(plan.core());
            all.addAll(plan.leftOut());
            assertThat(all).hasSameSizeAs(table).containsAll(table);
        }
    }

    @Test
    void everyTestHasItsTurnAlthoughChangesUseUpTheirShare() {
        List<SlowTest> table = table(30);
        int commits = TestPlan.seconds(table) / TestPlan.ROTATING_SECONDS + 1;
        Set<SlowTest> neverRun = new HashSet<>(table);

        for (int commit = 5000; commit < 5000 + commits; commit++) {
            neverRun.retainAll(TestPlan.of(table, changesOfAreas(10), commit).leftOut());
        }

        assertThat(neverRun).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"SomeIT 12", "SomeIT, 0", "SomeIT#method, 12", "[node, cli]", "[]"})
    void aBadLineIsNamed(String line) {
        assertThatThrownBy(() -> TestPlan.parse(List.of("# A comment", "", line)))
                .hasMessageContaining('"' + line + '"');
    }
}
