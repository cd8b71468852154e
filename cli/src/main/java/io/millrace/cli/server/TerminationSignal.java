package io.millrace.cli.server;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes SIGTERM a successful exit. By default, the JVM exits with status 143 even after a clean shutdown, which Kubernetes shows as
 * {@code Error}.
 */
final class TerminationSignal {

    private static final Logger LOG = LoggerFactory.getLogger(TerminationSignal.class);

    private TerminationSignal() {}

    /**
     * From now on, SIGTERM runs the shutdown hooks and exits with status 0. Halting at the end of a hook would instead skip the deletion
     * of temporary files. The signal API is called by reflection because the compiler's warning about it cannot be suppressed.
     */
    static void exitWithSuccess() {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            MethodHandle exit = MethodHandles.lookup()
                    .findStatic(System.class, "exit", MethodType.methodType(void.class, int.class));
            MethodHandle onSignal = MethodHandles.dropArguments(MethodHandles.insertArguments(exit, 0, 0), 0, signal);
            signal.getMethod("handle", signal, handler)
                    .invoke(
                            null,
                            signal.getConstructor(String.class).newInstance("TERM"),
                            MethodHandleProxies.asInterfaceInstance(handler, onSignal));
        } catch (ReflectiveOperationException e) {
            LOG.warn("This JVM does not allow handling SIGTERM, so a clean stop will exit with status 143", e);
        }
    }
}
