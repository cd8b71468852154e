package io.millrace.bench.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * What Linux has counted for a process, including its children that have ended.
 *
 * @param read bytes that read calls returned, whether or not they were cached
 * @param readCalls the number of those calls
 * @param written bytes that write calls passed to files and sockets
 * @param stored bytes that were written to storage devices
 */
record IoCounts(long read, long readCalls, long written, long stored) {
    static final IoCounts ZERO = new IoCounts(0, 0, 0, 0);

    static boolean areAvailable() {
        return Files.isReadable(Path.of("/proc/self/io"));
    }

    static IoCounts ofProcess(long pid) throws IOException {
        List<String> lines = Files.readAllLines(Path.of("/proc/" + pid + "/io"));
        return new IoCounts(
                field(lines, "rchar: "),
                field(lines, "syscr: "),
                field(lines, "wchar: "),
                field(lines, "write_bytes: "));
    }

    private static long field(List<String> lines, String prefix) {
        return lines.stream()
                .filter(line -> line.startsWith(prefix))
                .mapToLong(line -> Long.parseLong(line.substring(prefix.length())))
                .findFirst()
                .orElseThrow();
    }

    IoCounts plus(IoCounts other) {
        return new IoCounts(
                read + other.read, readCalls + other.readCalls, written + other.written, stored + other.stored);
    }

    IoCounts minus(IoCounts other) {
        return new IoCounts(
                read - other.read, readCalls - other.readCalls, written - other.written, stored - other.stored);
    }
}
