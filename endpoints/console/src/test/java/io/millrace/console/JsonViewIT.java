package io.millrace.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class JsonViewIT {
    @Test
    @Needs(Tool.NODE)
    void theJsonViewChangesOnlyWhiteSpace() throws IOException {
        String script = """
                import { indented } from './src/json.js';
                console.log(indented(String.raw`{"id":12345678901234567891, "2":[1.10,-0,1e999,{ }],"2":"a\\\\\\" ,:{"}`));
                console.log(indented('{"id":'));
                """;
        try (Program node = Program.start(
                Path.of("target", "json-view.log"),
                Path.of("src", "main", "web"),
                List.of("node", "--input-type=module", "--eval", script))) {
            assertThat(node.exitCode(Duration.ofMinutes(1))).as(node::logTail).isZero();
            assertThat(node.output().strip()).isEqualTo("""
                    {
                      "id": 12345678901234567891,
                      "2": [
                        1.10,
                        -0,
                        1e999,
                        {}
                      ],
                      "2": "a\\\\\\" ,:{"
                    }
                    undefined""");
        }
    }
}
