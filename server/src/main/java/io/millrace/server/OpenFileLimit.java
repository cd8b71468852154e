package io.millrace.server;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Tells the operator when this process may open too few files and connections. Thread-safe. */
public final class OpenFileLimit {

    /** This is less than the 10,240 that a JVM gets on macOS, which suffice for development. */
    private static final long LOWEST = 8_192;

    /** The error has no exception class. The second text is that of musl. */
    private static final Pattern EXHAUSTED = Pattern.compile("Too many open files|No file descriptors available");

    private static final String FIX =
            "raise it to 65536 or more with 'ulimit -n', systemd's LimitNOFILE or Docker's --ulimit nofile";

    /** It is read at the start, because reading it opens files. It is 0 while unknown. */
    private static volatile long limit;

    private OpenFileLimit() {}

    /** Logs a warning if the limit is too low. A process calls this before it starts a server. */
    public static void check() {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
            limit = system.getMaxFileDescriptorCount();
        }
        if (limit > 0 && limit < LOWEST) {
            LoggerFactory.getLogger(OpenFileLimit.class).warn("The limit of open files is only {}; {}", limit, FIX);
        }
    }

    /** Returns what to tell the operator, if a limit of open files has caused the failure. */
    public static Optional<String> advice(@Nullable Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String text = String.valueOf(cause.getMessage());
            if (text.contains("Too many open files in system")) {
                return Optional.of("the machine has reached its limit of open files; raise the kernel's fs.file-max");
            }
            if (EXHAUSTED.matcher(text).find()) {
                return Optional.of("the process has reached its limit of " + (limit > 0 ? limit + " " : "")
                        + "open files; " + FIX);
            }
        }
        return Optional.empty();
    }
}
