package io.millrace.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The report decides whether CI passes, because Maven ignores failed tests there. */
class TestReportTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            <skipped/>             | 2000 | ''         | 0 | 1 passed, 0 failed, 1 skipped
            <skipped/>             | 2000 | --no-skips | 1 | SKIPPED A#second
            ''                     | 2000 | --costs    | 0 | Record in .ci/slow-tests: A, 1002
            <failure>why</failure> | 2000 | ''         | 1 | FAILED A#second
            <error>why</error>     | 2000 | ''         | 1 | 1 passed, 1 failed, 0 skipped
            ''                     | 2999 | ''         | 1 | 0 passed, 0 failed, 0 skipped
            """)
    void theExitStatusFollowsTheNewReports(
            String result, int startYear, String option, int status, String line, @TempDir Path root)
            throws IOException {
        Path reports = Files.createDirectories(root.resolve("testing/module/target/failsafe-reports"));
        Files.writeString(reports.resolve("TEST-A.xml"), """
                <testsuite name="A" time="1,001.5">
                  <testcase classname="A" name="first" time="1"/>
                  <testcase classname="A" name="second" time="2">%s</testcase>
                </testsuite>
                """.formatted(result));
        Files.writeString(Files.createDirectories(root.resolve(".ci")).resolve("slow-tests"), "A, 400\nAB, 900\n");
        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "TestReport.java",
                root.toString(),
                startYear + "-01-01T00:00:00Z",
                option);

        try (Program report = Program.start(root.resolve("report.log"), Path.of("..", "report"), command)) {
            assertThat(report.exitCode(Await.LIMIT)).as(report::logTail).isEqualTo(status);
            assertThat(report.output().lines()).contains(line);
        }
    }
}
