package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.testkit.NpmPackage;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DynamicTest;

/** Starts a script of the console's tests, which drives Chromium with Playwright. */
final class BrowserScript {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration TIMEOUT = Duration.ofMinutes(20);

    private BrowserScript() {}

    /** Runs a script to its end, and returns a test for each of its checks. */
    static List<DynamicTest> checks(String name, ObjectNode task) throws IOException {
        try (Program browser = start(name, task)) {
            assertThat(browser.exitCode(TIMEOUT)).as(browser.logTail()).isZero();
            List<DynamicTest> tests = new ArrayList<>();
            for (String line :
                    browser.output().lines().filter(it -> it.startsWith("{")).toList()) {
                JsonNode tried = JSON.readTree(line);
                tests.add(dynamicTest(
                        tried.path("name").asText(),
                        () -> assertThat(tried.path("problem").asText()).isEmpty()));
            }
            assertThat(tests).hasSizeGreaterThan(1);
            return tests;
        }
    }

    /** Returns a task whose script can run these actions by name with `backstage`, for what a browser cannot do. */
    static ObjectNode task(String url, TestHandlers handlers, Map<String, Runnable> actions) {
        ObjectNode task = JSON.createObjectNode().put("url", url);
        ObjectNode urls = task.putObject("actions");
        actions.forEach((name, action) -> urls.put(name, handlers.serve(name, (event, attempt) -> {
            try {
                action.run();
                return TestHandlers.Reply.OK;
            } catch (RuntimeException | AssertionError e) {
                return new TestHandlers.Reply(500, e.toString());
            }
        })));
        return task;
    }

    /** @param task the script's only argument; the path of the browser is added to it */
    static Program start(String name, ObjectNode task) throws IOException {
        Path home = NpmPackage.install("playwright-core");
        for (String file : List.of("browser.mjs", "data.mjs", "operations.mjs", name + ".mjs")) {
            try (InputStream in = BrowserScript.class.getResourceAsStream("console/" + file)) {
                Files.copy(in, home.resolve(file), StandardCopyOption.REPLACE_EXISTING);
            }
        }
        // The shell has no windows of its own, and needs much less processor time.
        Path shell = Tool.CHROMIUM.path().resolveSibling("chromium-headless-shell");
        task.put("executable", (Files.isExecutable(shell) ? shell : Tool.CHROMIUM.path()).toString());
        task.put("target", Path.of("target").toAbsolutePath().toString());
        return Program.start(Path.of("target", name + ".log"), home, List.of("node", name + ".mjs", task.toString()));
    }
}
