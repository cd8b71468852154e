package io.millrace.suite;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.MethodFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs test classes, and writes the status, name and error of each test to a file. Its arguments are the file, the classes,
 * and the methods to leave out, as CLASS#METHOD.
 */
public record SuiteRunner(PrintStream results) implements TestExecutionListener {

    public static void main(String[] arguments) throws IOException {
        try (PrintStream results = new PrintStream(arguments[0], StandardCharsets.UTF_8)) {
            var request = LauncherDiscoveryRequestBuilder.request()
                    .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
                    .configurationParameter("junit.jupiter.execution.timeout.default", "5m");
            for (String name : Arrays.copyOfRange(arguments, 1, arguments.length)) {
                if (name.contains("#")) {
                    request.filters(MethodFilter.excludeMethodNamePatterns(name));
                } else {
                    request.selectors(DiscoverySelectors.selectClass(name));
                }
            }
            LauncherFactory.create().execute(request.build(), new SuiteRunner(results));
        }
        // A test that has failed may have left threads behind.
        Runtime.getRuntime().halt(0);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (test.isTest() || result.getThrowable().isPresent()) {
            String name = test.getSource().orElse(null) instanceof MethodSource method
                    ? method.getClassName() + "#" + method.getMethodName()
                    : test.getLegacyReportingName();
            String error = result.getThrowable().map(Throwable::toString).orElse("");
            results.println(result.getStatus() + "\t" + name + "\t" + error.replaceAll("\\s+", " "));
            result.getThrowable().ifPresent(Throwable::printStackTrace);
        }
    }
}
