package io.millrace.testkit;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * Turns the leaks that Netty logs into {@link BackgroundFailures}. Netty notices a leak at the first allocation after the
 * buffer was garbage-collected, so the test that fails may be a later one. The message shows where the buffer was created.
 */
final class NettyLeaks extends AppenderBase<ILoggingEvent> {
    /** How Netty's message begins. */
    static final String MARKER = "LEAK: ";

    private static final String NAME = "netty-leaks";
    /** The Netty of the endpoints, that of gRPC, and that of Ratis. */
    private static final List<String> PACKAGES =
            List.of("io.netty", "io.grpc.netty.shaded.io.netty", "org.apache.ratis.thirdparty.io.netty");

    private NettyLeaks() {}

    /** Starts listening, or starts again after a command under test has reset the logging. */
    static synchronized void listen() {
        for (String netty : PACKAGES) {
            if (LoggerFactory.getLogger(netty + ".util.ResourceLeakDetector") instanceof Logger logger
                    && logger.getAppender(NAME) == null) {
                NettyLeaks appender = new NettyLeaks();
                appender.setName(NAME);
                appender.setContext(logger.getLoggerContext());
                appender.start();
                logger.setLevel(Level.ERROR);
                logger.addAppender(appender);
            }
        }
    }

    @Override
    protected void append(ILoggingEvent event) {
        BackgroundFailures.report(event.getFormattedMessage(), null);
    }
}
