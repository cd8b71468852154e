package io.millrace.server.accesslog;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.RollingPolicyBase;
import ch.qos.logback.core.rolling.RolloverFailure;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.status.Status;
import ch.qos.logback.core.util.Duration;
import ch.qos.logback.core.util.FileSize;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.file.NumberedFiles;
import io.millrace.server.config.AccessLogConfig;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;

/**
 * The files of the access log. A thread of its own writes them; who logs never waits, and a disk that is full or gone costs lines, not
 * calls. Thread-safe.
 */
public final class AccessLog implements AutoCloseable {

    private static final org.slf4j.Logger LOG = LoggerFactory.getLogger(AccessLog.class);
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int QUEUE = 8_192;

    private final LoggerContext context = new LoggerContext();
    private final AsyncAppender queue = new AsyncAppender();
    private final Logger logger;
    private final Counter lost;
    private final AtomicBoolean complained = new AtomicBoolean();

    /** @param directory made when missing */
    public AccessLog(Path directory, AccessLogConfig config, CollectorRegistry metrics) {
        lost = Counter.build(
                        "millrace_access_log_lost_total",
                        "Lines of the access log that were dropped because the disk is full or too slow.")
                .register(metrics);
        context.setMDCAdapter(new LogbackMDCAdapter());
        context.getStatusManager().add((Status status) -> {
            if (status.getLevel() >= Status.WARN) {
                failed(status.getMessage() + (status.getThrowable() == null ? "" : ": " + status.getThrowable()));
            }
        });
        queue.setContext(context);
        queue.setName("access-log-queue");
        queue.setQueueSize(QUEUE);
        queue.setDiscardingThreshold(0);
        queue.setNeverBlock(true);
        queue.addAppender(file(directory, config));
        queue.start();
        logger = context.getLogger("access");
        logger.setLevel(Level.INFO);
        logger.addAppender(queue);
    }

    private RollingFileAppender<ILoggingEvent> file(Path directory, AccessLogConfig config) {
        String name = directory.resolve("access.log").toString();
        RollingFileAppender<ILoggingEvent> file = new RollingFileAppender<>();
        file.setContext(context);
        file.setName("access-log");
        file.setFile(name);
        PatternLayoutEncoder line = new PatternLayoutEncoder();
        line.setContext(context);
        line.setPattern("%msg%n");
        line.start();
        file.setEncoder(line);
        RollingPolicyBase older = new RollingPolicyBase() {
            @Override
            public void rollover() {
                try {
                    NumberedFiles.rotate(Path.of(name), config.files());
                } catch (IOException e) {
                    throw new RolloverFailure("cannot rotate " + name, e);
                }
            }

            @Override
            public String getActiveFileName() {
                return name;
            }
        };
        file.setRollingPolicy(older);
        SizeBasedTriggeringPolicy<ILoggingEvent> size = new SizeBasedTriggeringPolicy<>();
        size.setContext(context);
        size.setCheckIncrement(Duration.buildByMilliseconds(0));
        size.setMaxFileSize(new FileSize(config.fileSize().bytes()));
        size.start();
        file.setTriggeringPolicy(size);
        file.start();
        return file;
    }

    /** Adds a line. */
    void add(ObjectNode line) {
        if (queue.getRemainingCapacity() == 0) {
            failed("too many lines are waiting to be written");
            return;
        }
        try {
            logger.info(JSON.writeValueAsString(line));
        } catch (JsonProcessingException e) {
            failed(e.getOriginalMessage());
        }
    }

    /** Logback tries a file again by itself that could not be written. */
    private void failed(String why) {
        lost.inc();
        if (complained.compareAndSet(false, true)) {
            LOG.warn("The access log cannot be written, and the server continues without it: {}", why);
        }
    }

    /** Writes what waits, for a second at most. */
    @Override
    public void close() {
        context.stop();
    }
}
