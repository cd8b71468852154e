package io.millrace.testkit;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Collects the failures that a test's own thread cannot see: fatal errors of servers, and leaked Netty buffers. A cluster
 * survives the loss of a follower, so a test could otherwise pass with a broken server. {@link BackgroundFailureCheck} fails
 * the test that ends next, unless that test has {@linkplain #claim claimed} the failure. Thread-safe.
 */
public final class BackgroundFailures {
    private static final int MAX_FAILURES = 100;

    private static final List<Failure> FAILURES = new ArrayList<>();
    private static final Map<Path, ProcessLogs> LOGS = new HashMap<>();

    private record Failure(String message, @Nullable Throwable cause) {}

    private BackgroundFailures() {}

    /** Records a failure. This method can serve as a server's {@code FatalHandler}. */
    public static synchronized void report(String message, @Nullable Throwable cause) {
        if (FAILURES.size() < MAX_FAILURES) {
            FAILURES.add(new Failure(message, cause));
        }
    }

    /** Also collects the failures that server processes write to {@code *.log} in a new directory, or one level below. */
    public static synchronized void watchLogs(Path directory) {
        LOGS.put(directory.toAbsolutePath(), new ProcessLogs(directory));
    }

    /** Removes the failures that a test has caused on purpose, and returns their messages. */
    public static synchronized List<String> claim(Predicate<String> isExpected) {
        readLogs();
        List<String> claimed =
                FAILURES.stream().map(Failure::message).filter(isExpected).toList();
        FAILURES.removeIf(failure -> claimed.contains(failure.message()));
        return claimed;
    }

    /** Claims everything but leaks. A server in this JVM is not halted by its first error, so stop it before the last call. */
    public static List<String> claimFatalErrors() {
        return claim(message -> !message.contains(NettyLeaks.MARKER));
    }

    /** Throws the unclaimed failures, each only once. */
    public static synchronized void assertNone() {
        readLogs();
        if (FAILURES.isEmpty()) {
            return;
        }
        Failure first = FAILURES.remove(0);
        AssertionError error = new AssertionError("A failure in the background: " + first.message(), first.cause());
        FAILURES.forEach(failure -> error.addSuppressed(new AssertionError(failure.message(), failure.cause())));
        FAILURES.clear();
        throw error;
    }

    private static void readLogs() {
        LOGS.values().forEach(logs -> logs.newFailures().forEach(message -> report(message, null)));
    }
}
