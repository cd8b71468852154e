package io.millrace.agent;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.RollingPolicyBase;
import ch.qos.logback.core.rolling.RolloverFailure;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.FileSize;
import io.millrace.agent.config.AgentConfigException;
import io.millrace.common.file.NumberedFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/** Where the agent's log goes. Set up in code, for there is nothing to configure but what {@code agent.json} says. */
final class AgentLog {

    private static final String LINE = "%d{yyyy-MM-dd HH:mm:ss.SSS} %-5level %logger{0}: %msg%n%ex";
    private static final long FILE_BYTES = 10L * 1024 * 1024;
    private static final int FILES = 5;

    /** Warns with a stack trace each time that a server's name is not known; the client says it once, in a line. Held, for the JDK forgets others. */
    private static final java.util.logging.Logger CONNECTIONS =
            java.util.logging.Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

    private AgentLog() {}

    /** Warnings only, to standard error: for commands that print something themselves. */
    static void quiet() {
        install(Level.WARN, "System.err", Optional.empty());
    }

    /**
     * As the configuration says.
     *
     * @throws AgentConfigException when the file cannot be written: nobody would hear of anything
     */
    static void apply(String level, Optional<Path> file) {
        file.ifPresent(AgentLog::open);
        install(Level.toLevel(level), "System.out", file);
    }

    private static void open(Path file) {
        try {
            Path directory = file.toAbsolutePath().getParent();
            if (directory != null && !Files.isDirectory(directory)) {
                Files.createDirectories(directory);
            }
            Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)
                    .close();
        } catch (IOException e) {
            throw new AgentConfigException("log.file " + file + " cannot be written by the user "
                    + System.getProperty("user.name") + ": " + e);
        }
    }

    private static void install(Level level, String target, Optional<Path> file) {
        if (!(LoggerFactory.getILoggerFactory() instanceof LoggerContext context)) {
            return;
        }
        CONNECTIONS.setLevel(java.util.logging.Level.SEVERE);
        context.reset();
        PatternLayoutEncoder line = new PatternLayoutEncoder();
        line.setContext(context);
        line.setPattern(LINE);
        line.setCharset(StandardCharsets.UTF_8); // without LANG, the default would be ASCII
        line.start();
        OutputStreamAppender<ILoggingEvent> output =
                file.isPresent() ? rolling(context, file.get().toString()) : console(target);
        output.setContext(context);
        output.setEncoder(line);
        output.start();
        Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.WARN);
        root.addAppender(output);
        // A machine without a MAC address is no problem: Netty uses a random one.
        context.getLogger("io.netty.util.internal.MacAddressUtil").setLevel(Level.ERROR);
        // The MQTT client logs an error for each message that it rejects; the flow reports the cause once.
        context.getLogger("com.hivemq.client.internal.mqtt.handler.publish.incoming.MqttIncomingQosHandler")
                .setLevel(Level.OFF);
        context.getLogger("io.millrace").setLevel(level);
    }

    private static OutputStreamAppender<ILoggingEvent> console(String target) {
        ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
        console.setTarget(target);
        return console;
    }

    private static OutputStreamAppender<ILoggingEvent> rolling(LoggerContext context, String file) {
        RollingFileAppender<ILoggingEvent> output = new RollingFileAppender<>();
        output.setFile(file);
        RollingPolicyBase names = new RollingPolicyBase() {
            @Override
            public void rollover() {
                try {
                    NumberedFiles.rotate(Path.of(file), FILES);
                } catch (IOException e) {
                    throw new RolloverFailure("cannot rotate " + file, e);
                }
            }

            @Override
            public String getActiveFileName() {
                return file;
            }
        };
        SizeBasedTriggeringPolicy<ILoggingEvent> size = new SizeBasedTriggeringPolicy<>();
        size.setContext(context);
        size.setMaxFileSize(new FileSize(FILE_BYTES));
        size.start();
        output.setRollingPolicy(names);
        output.setTriggeringPolicy(size);
        return output;
    }
}
