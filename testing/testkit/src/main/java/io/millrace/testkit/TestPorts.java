package io.millrace.testkit;

import io.millrace.common.env.FreePorts;
import io.millrace.common.env.SystemEnvironment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * Free ports of the loopback interface. None is given twice, in this JVM or in another one that runs tests at the same time: a server
 * that was stopped finds its port free when it comes back. Thread-safe.
 */
public final class TestPorts {

    /** Browsers reject some ports up to 10,080, and Kubernetes uses some above them. */
    private static final int LOWEST = 11_000;

    private static final FreePorts PORTS = ports();
    /** A byte for each port, locked by the JVM that has it. The system gives the locks back when that ends. */
    private static final FileChannel OWNERS = owners();
    /** Kept, for a lock that nobody refers to may be given up. */
    private static final List<FileLock> OWNED = new ArrayList<>();

    private TestPorts() {}

    /** A port that was free a moment ago. */
    public static int next() {
        return row(1);
    }

    /** First of so many free ports in a row. */
    public static synchronized int row(int length) {
        try {
            while (true) {
                int first = PORTS.row(length);
                FileLock lock = OWNERS.tryLock(first, length, false);
                if (lock != null) {
                    OWNED.add(lock);
                    return first;
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static FreePorts ports() {
        try (SystemEnvironment environment = new SystemEnvironment()) {
            // Local clusters choose from the default range without these locks, and would take reserved ports.
            return new FreePorts(environment.random("ports"), LOWEST, FreePorts.DEFAULT_LOWEST);
        }
    }

    private static FileChannel owners() {
        Path file =
                Path.of(System.getProperty("java.io.tmpdir"), "millrace-test-ports-" + System.getProperty("user.name"));
        try {
            return FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot open " + file, e);
        }
    }
}
