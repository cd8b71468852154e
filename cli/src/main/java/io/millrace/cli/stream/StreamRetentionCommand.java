package io.millrace.cli.stream;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.topic.DeclaredStream;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicInfo;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace stream retention}. */
@Command(
        name = "retention",
        description = "Show or change a stream's retention period.",
        footer = {
            "",
            "After a change that makes more records expire, the former limits still apply for retention.grace-period (five minutes). Undo a mistake before then.",
            "",
            "Examples:",
            "  millrace stream retention orders",
            "  millrace stream retention orders 7d",
            "  millrace stream retention orders 24h --now"
        })
final class StreamRetentionCommand extends StreamSettingCommand {

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "TIME",
            converter = Converter.class,
            description = "New retention period, such as 36h, 7d or forever. Omit it to show the current period.")
    private @Nullable Duration retention;

    @Option(
            names = "--now",
            description =
                    "End the grace period, and delete the records beyond the stream's limits at once. This cannot be undone.")
    private boolean now;

    StreamRetentionCommand(CommandContext context) {
        super(context);
    }

    @Override
    void declare(DeclaredStream stream) {
        if (now) {
            throw CommandFailure.usage(
                    "--now would delete records at every run; remove it, and run the command by hand");
        }
        Optional.ofNullable(retention).ifPresent(stream.configs()::setRetention);
    }

    @Override
    void change(Cluster cluster, String stream) {
        Duration wanted = retention;
        if (TopicInfo.FOREVER.equals(wanted)) {
            cluster.topics().configure(stream, Map.of(TopicConfigs.RETENTION_MS, "-1"), List.of());
        } else if (wanted != null) {
            cluster.admin().updateRetention(stream, wanted);
        }
        // Without a grace period there is nothing to end, and a cluster that is not finalized would reject the call.
        if (now && cluster.admin().describeRetention(stream).graceEnd().isPresent()) {
            cluster.admin().endRetentionGrace(stream);
        }
    }

    /** Reads a duration or the word "forever". */
    static final class Converter implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) {
            return text.equalsIgnoreCase("forever") ? TopicInfo.FOREVER : new DurationConverter().convert(text);
        }
    }
}
