package io.millrace.server;

import io.millrace.server.log.LogOutput;
import java.lang.reflect.Field;
import java.util.concurrent.ExecutorService;

/**
 * Stops gRPC's shared event loops before a client command exits. They outlive the last channel by a second, and an
 * exiting JVM waits 300 ms for threads that are in a system call. gRPC has no public way to stop them.
 */
final class GrpcEventLoops {

    private GrpcEventLoops() {}

    /** Must be the last thing that the process does: no channel works afterward. */
    static void stop() {
        boolean running = Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> thread.getName().contains("-worker-ELG-"));
        if (!running) {
            return;
        }
        try {
            LogOutput.silence();
            shared().shutdown();
        } catch (ReflectiveOperationException otherVersionOfGrpc) {
            // The command only exits a little later.
        }
    }

    static ExecutorService shared() throws ReflectiveOperationException {
        Field resource = Class.forName("io.grpc.netty.Utils").getDeclaredField("DEFAULT_WORKER_EVENT_LOOP_GROUP");
        resource.setAccessible(true);
        return (ExecutorService) Class.forName("io.grpc.internal.SharedResourceHolder")
                .getMethod("get", resource.getType())
                .invoke(null, resource.get(null));
    }
}
