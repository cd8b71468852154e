package io.millrace.server.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import io.grpc.StatusRuntimeException;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.error.SafeText;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ShardId;
import io.millrace.common.log.LogPosition;
import io.millrace.server.config.SafeSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.MessageFormatter;

/**
 * Keeps the last log lines for support bundles. A line has its message only if that is a constant of the program, and
 * only those arguments whose types cannot hold users' data, or that are declared a {@link SafeText}. A warning that lacks
 * anything names its line in the source code. Exceptions have their classes, error codes and frames, but no messages.
 * Thread-safe.
 */
public final class RecentLog extends AppenderBase<ILoggingEvent> {
    static final String NAME = "recent";
    static final int MAX_CHARACTERS = 1 << 20;

    private static final int MAX_LINE_CHARACTERS = 8 << 10;
    private static final int MAX_FRAMES = 12;
    private static final int MAX_CAUSES = 4;
    private static final int MAX_CALLERS = 2;

    /** Ratis begins most of its lines with such a name, for example {@code n1@group-000000000001->n2-GrpcLogAppender}. */
    private static final Pattern RAFT_REPLICA = Pattern.compile("[\\w.-]{1,64}@group-[0-9A-F]{12}[\\w.>-]{0,128}");

    private static final List<Class<?>> SAFE_TYPES = List.of(
            Number.class,
            Boolean.class,
            Enum.class,
            Duration.class,
            Instant.class,
            NodeId.class,
            GroupId.class,
            ShardId.class,
            LogPosition.class);

    /** Replication treats commands as opaque bytes, so its texts name only servers, groups and files. */
    private static final String SAFE_LOGGERS = "io.millrace.raft.";

    private final Deque<String> lines = new ArrayDeque<>();
    private int characters;

    RecentLog() {
        setName(NAME);
    }

    /** Returns the recent lines of this process. */
    public static String ofProcess() {
        return LoggerFactory.getILoggerFactory() instanceof LoggerContext context
                        && context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender(NAME) instanceof RecentLog recent
                ? recent.text()
                : "This process has its own logging configuration, and keeps no lines.\n";
    }

    synchronized String text() {
        return String.join("", lines);
    }

    @Override
    protected synchronized void append(ILoggingEvent event) {
        if (!event.getLevel().isGreaterOrEqual(Level.INFO)) {
            return;
        }
        String line = QuotedText.shortened(
                        event.getInstant() + " " + event.getLevel() + " " + event.getLoggerName() + ": "
                                + message(event) + trace(event),
                        MAX_LINE_CHARACTERS)
                + "\n";
        lines.add(line);
        characters += line.length();
        while (characters > MAX_CHARACTERS) {
            characters -= lines.remove().length();
        }
    }

    private static String message(ILoggingEvent event) {
        if (event.getLoggerName().startsWith(SAFE_LOGGERS)) {
            return event.getFormattedMessage();
        }
        String message = event.getMessage() == null || !isConstant(event.getMessage())
                ? unknown(event.getMessage())
                : MessageFormatter.basicArrayFormat(
                        event.getMessage(),
                        Stream.ofNullable(event.getArgumentArray())
                                .flatMap(Arrays::stream)
                                .map(RecentLog::shown)
                                .toArray());
        return message.contains(SafeSettings.OMITTED) && event.getLevel().isGreaterOrEqual(Level.WARN)
                ? message + origin(event)
                : message;
    }

    private static String shown(@Nullable Object argument) {
        if (argument instanceof SafeText text) {
            return text.safe();
        }
        if (argument instanceof Throwable failure) {
            return failure.getClass().getName() + code(failure);
        }
        return isSafe(argument) ? String.valueOf(argument) : unknown(argument);
    }

    /** Of a text that may hold anything, only the name of a Raft replica at its start is kept. */
    private static String unknown(@Nullable Object argument) {
        String text = String.valueOf(argument);
        Matcher replica = RAFT_REPLICA.matcher(text);
        if (!replica.lookingAt()) {
            return SafeSettings.OMITTED;
        }
        return replica.end() == text.length() ? text : replica.group() + " " + SafeSettings.OMITTED;
    }

    /** The line of the source code tells what an omitted text was about. */
    private static String origin(ILoggingEvent event) {
        return Stream.of(event.getCallerData())
                .limit(MAX_CALLERS)
                .map(frame -> frame.getFileName() + ":" + frame.getLineNumber())
                .collect(Collectors.joining(" from ", " (at ", ")"));
    }

    private static String code(Throwable failure) {
        if (failure instanceof MillraceException known) {
            return " " + known.code();
        }
        return failure instanceof StatusRuntimeException call
                ? " " + call.getStatus().getCode()
                : "";
    }

    private static boolean isSafe(@Nullable Object argument) {
        return argument instanceof Collection<?> elements
                ? elements.stream().allMatch(RecentLog::isSafe)
                : SAFE_TYPES.stream().anyMatch(type -> type.isInstance(argument));
    }

    @SuppressWarnings("ReferenceEquality") // Java interns constants, but not the strings that a program builds.
    private static boolean isConstant(String text) {
        return new String(text).intern() == text;
    }

    private static String trace(ILoggingEvent event) {
        StringBuilder trace = new StringBuilder();
        Stream.iterate(event.getThrowableProxy(), Objects::nonNull, IThrowableProxy::getCause)
                .limit(MAX_CAUSES)
                .forEach(cause -> {
                    trace.append("\n  ").append(cause.getClassName());
                    if (cause instanceof ThrowableProxy proxy) {
                        trace.append(code(proxy.getThrowable()));
                    }
                    Arrays.stream(cause.getStackTraceElementProxyArray())
                            .limit(MAX_FRAMES)
                            .forEach(frame -> trace.append("\n    ").append(frame));
                });
        return trace.toString();
    }
}
