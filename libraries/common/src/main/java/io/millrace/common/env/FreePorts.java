package io.millrace.common.env;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Finds ports of the loopback interface that nobody listens on. They lie below the range from which systems take the
 * ports of outgoing connections (Linux: 32,768 and above), so that a server that was stopped finds its port free when it
 * comes back. Thread-safe.
 */
public final class FreePorts {

    /** The lowest port of the default range. */
    public static final int DEFAULT_LOWEST = 20_000;

    private static final int DEFAULT_END = 32_000;
    private static final int ATTEMPTS = 1000;

    private final RandomSource random;
    private final int lowest;
    private final int end;
    // Guarded by this.
    private final Set<Integer> given = new HashSet<>();

    public FreePorts(RandomSource random) {
        this(random, DEFAULT_LOWEST, DEFAULT_END);
    }

    /** Finds ports from {@code lowest} up to, but not including, {@code end}. */
    public FreePorts(RandomSource random, int lowest, int end) {
        this.random = random;
        this.lowest = lowest;
        this.end = end;
    }

    /**
     * A port that was free a moment ago, another one at each call.
     *
     * @throws IOException no free port was met
     */
    public int next() throws IOException {
        return row(1);
    }

    /**
     * First of so many ports in a row that were free a moment ago and are in no row given before.
     *
     * @throws IOException no such row was met
     */
    public synchronized int row(int length) throws IOException {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            int first = lowest + random.nextInt(end - lowest - length);
            List<Integer> row = IntStream.range(first, first + length).boxed().toList();
            if (row.stream().noneMatch(given::contains) && row.stream().allMatch(FreePorts::isFree)) {
                given.addAll(row);
                return first;
            }
        }
        throw new IOException("no " + length + " free ports in a row between " + lowest + " and " + end + " after "
                + ATTEMPTS + " tries");
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException taken) {
            return false;
        }
    }
}
