package io.millrace.cli.terminal;

import java.util.LinkedHashMap;
import java.util.Map;

/** The exit codes of the process, which are the same for every command. */
public final class ExitCode {

    /** The command succeeded. */
    public static final int OK = 0;
    /** The cluster rejected the request, or a check failed. */
    public static final int REFUSED = 1;
    /** The command line was invalid; nothing was sent. */
    public static final int USAGE = 2;
    /** No server responded in time. */
    public static final int UNREACHABLE = 3;
    /** An internal error occurred, which is a bug in this program. */
    public static final int FAULT = 4;
    /** The command was interrupted by Ctrl-C. */
    public static final int INTERRUPTED = 130;

    private ExitCode() {}

    /** Returns the exit codes and their meanings, in order, for the help text. */
    public static Map<String, String> table() {
        Map<String, String> table = new LinkedHashMap<>();
        table.put(String.valueOf(OK), "success");
        table.put(String.valueOf(REFUSED), "the cluster rejected the request, or a check failed");
        table.put(String.valueOf(USAGE), "invalid command line; nothing was sent");
        table.put(String.valueOf(UNREACHABLE), "no server responded in time");
        table.put(String.valueOf(FAULT), "internal error");
        table.put(String.valueOf(INTERRUPTED), "interrupted by Ctrl-C");
        return table;
    }
}
