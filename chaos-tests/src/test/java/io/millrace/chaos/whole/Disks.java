package io.millrace.chaos.whole;

import io.millrace.chaos.SlowSyncs;
import io.millrace.chaos.SmallDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Gives each server a small disk in memory, whose syncs can be slowed down. It needs root. For one thread. */
final class Disks implements AutoCloseable {

    private static final int MEBIBYTES = 1024;

    private final SlowSyncs syncs;
    private final Map<Server, SmallDisk> mounted = new HashMap<>();

    Disks(Path directory) {
        syncs = new SlowSyncs(directory);
    }

    /** Must precede the server's start. */
    void equip(Server server) throws IOException {
        if (!mounted.containsKey(server)) {
            mounted.put(server, SmallDisk.mount(server.data().getParent(), MEBIBYTES));
            server.setEnvironment(syncs.environment());
        }
    }

    double leastUsed() {
        return mounted.values().stream().mapToDouble(SmallDisk::used).min().orElseThrow();
    }

    void delaySyncs(Server server, int millis) throws IOException {
        syncs.delay(server.data(), millis);
    }

    @Override
    public void close() throws IOException {
        for (SmallDisk disk : mounted.values()) {
            disk.close();
        }
    }
}
