package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Every example, as it is called, against a real server; what it finds is known from the data. */
class ExamplesIT {

    @SharedCluster
    private static TestCluster server;

    private static List<String> run(String example, String... options) {
        CommandLine commands = MillraceCommand.commandLine("example");
        StringWriter out = new StringWriter();
        commands.setOut(new PrintWriter(out));
        List<String> line = new ArrayList<>(
                List.of("example", example, "--endpoint", server.endpoints().get(0)));
        line.addAll(List.of(options));
        int status = commands.execute(line.toArray(String[]::new));
        assertThat(status).as(out.toString()).isZero();
        return out.toString().lines().toList();
    }

    /** As {@code awk -F'"' '{split($2,r," "); split(r[2],p,"?"); print p[1]}' | sort | uniq -c | sort -rn} says. */
    @Test
    void clickstreamCountsThePages() {
        List<String> lines = run("clickstream");
        assertThat(lines.get(0)).startsWith("10,000 requests counted by worker-1 and worker-2");
        assertThat(lines.get(1)).isEqualTo("   807  /favicon.ico");
        assertThat(lines).hasSize(11);
    }

    /** As a spreadsheet says of the shop's file. */
    @Test
    void ordersAddUpInFilesOfBothKinds() {
        assertThat(run("orders", "--directory", server.delivered().toString()))
                .contains("10,000 order lines are in stream shop-orders. The servers write them to files.")
                .map(line -> line.replaceAll(" +", " "))
                .contains(
                        "2010-12-01 58,635.56 58,635.56",
                        "2010-12-02 46,207.28 46,207.28",
                        "2010-12-03 45,620.46 45,620.46",
                        "2010-12-05 30,204.45 30,204.45");
    }

    @Test
    void orderHistoryKnowsEveryCustomer() {
        List<String> lines = run("order-history");
        assertThat(lines.get(0))
                .isEqualTo("10,000 log lines: 2,291 from guests were filtered out, and 7,709 of 323 customers"
                        + " reached the handler");
        assertThat(lines.get(1)).startsWith("   9407.34  customer 15061: {");
        assertThat(lines).hasSize(6);
    }

    @Test
    void rateAlarmTellsEachBusyMinuteOnce() {
        List<String> lines = run("rate-alarm");
        assertThat(lines.get(0))
                .isEqualTo("10,000 transactions watched by rate-watcher, 11 minutes with more than 100");
        assertThat(lines)
                .filteredOn(line -> line.startsWith("ALARM"))
                .hasSize(11)
                .contains("ALARM United Kingdom 2010-12-03 11:36: more than 100 transactions")
                .doesNotHaveDuplicates();
    }

    @Test
    void anUnknownExampleIsRefused() {
        int status = MillraceCommand.commandLine("example").execute("example", "clicks");
        assertThat(status).isNotZero();
    }
}
