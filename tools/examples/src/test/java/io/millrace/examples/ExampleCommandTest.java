package io.millrace.examples;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class ExampleCommandTest {

    @Test
    void tellsWhichExamplesThereAre() {
        StringWriter out = new StringWriter();
        int exit = new CommandLine(new ExampleCommand())
                .setOut(new PrintWriter(out, true))
                .execute();
        assertThat(exit).isZero();
        for (ExampleCommand.Name name : ExampleCommand.Name.values()) {
            assertThat(out.toString()).contains("\n  " + name + " ");
        }
    }
}
