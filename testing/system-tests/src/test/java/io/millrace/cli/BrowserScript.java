package io.millrace.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.testkit.NpmPackage;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/** Starts a script of the console's tests, which drives Chromium with Playwright. */
final class BrowserScript {

    private BrowserScript() {}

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
        return Program.start(Path.of("target", name + ".log"), home, List.of("node", name + ".mjs", task.toString()));
    }
}
