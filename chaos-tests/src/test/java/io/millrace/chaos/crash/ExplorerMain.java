package io.millrace.chaos.crash;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * The JVM in which servers are traced and checked. Its arguments are the file for its report, an empty directory, and then
 * either a saved state, or the directory for failed states, a seed, and counts such as {@code server=100}.
 */
final class ExplorerMain {
    private ExplorerMain() {}

    public static void main(String[] arguments) throws Exception {
        // Ratis complains that the servers of different states have the same ID.
        ((Logger) LoggerFactory.getLogger("org.apache.ratis.util.JmxRegister")).setLevel(Level.OFF);
        boolean passed = false;
        try (PrintStream report = new PrintStream(arguments[0], StandardCharsets.UTF_8)) {
            try {
                passed = run(Path.of(arguments[1]), List.of(arguments).subList(2, arguments.length), report);
            } catch (Exception | AssertionError e) {
                e.printStackTrace(report);
            }
        } finally {
            // A server that has failed may have left threads behind.
            Runtime.getRuntime().halt(passed ? 0 : 1);
        }
    }

    private static boolean run(Path work, List<String> task, PrintStream report) throws Exception {
        if (task.size() == 1) {
            CrashState.load(Path.of(task.get(0))).check(new Site(work));
            report.println("The state has passed.");
            return true;
        }
        boolean passed = true;
        for (String count : task.subList(2, task.size())) {
            String[] words = count.split("=", -1);
            passed &= new Explorer(Subject.named(words[0]), work, Path.of(task.get(0)), report)
                    .explore(Integer.parseInt(words[1]), Long.parseLong(task.get(1)));
        }
        return passed;
    }
}
