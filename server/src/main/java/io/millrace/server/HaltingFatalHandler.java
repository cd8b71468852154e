package io.millrace.server;

import io.millrace.common.error.SafeText;
import io.millrace.raft.FatalHandler;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the process at once when a replica cannot go on safely: a replica that lingers looks alive and answers nothing.
 * Runs no shutdown hooks, because those would wait for what is broken.
 */
public final class HaltingFatalHandler implements FatalHandler {

    /** Exit status; "internal software error" of sysexits. */
    public static final int EXIT_STATUS = 70;

    private static final Logger LOG = LoggerFactory.getLogger(HaltingFatalHandler.class);

    private final AtomicBoolean ending = new AtomicBoolean();

    @Override
    public void fatal(String message, @Nullable Throwable cause) {
        if (!ending.compareAndSet(false, true)) {
            return;
        }
        try {
            // Any component can be the one that runs out of files, and its own advice would then mislead.
            String reason = OpenFileLimit.advice(cause).orElse(message);
            LOG.error("{}", new SafeText(reason, "The server stops."), cause);
            System.err.println("millrace: stopped: " + reason);
            System.err.flush();
        } finally {
            Runtime.getRuntime().halt(EXIT_STATUS);
        }
    }
}
