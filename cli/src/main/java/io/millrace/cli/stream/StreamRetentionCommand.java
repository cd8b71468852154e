package io.millrace.cli.stream;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.input.DurationConverter;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code millrace stream retention}. */
@Command(
        name = "retention",
        description = "Show or change a stream's retention period.",
        footer = {
            "",
            "Shortening the period makes older records unreadable immediately.",
            "",
            "Examples:",
            "  millrace stream retention orders",
            "  millrace stream retention orders 7d"
        })
final class StreamRetentionCommand extends StreamSettingCommand {

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "New retention period, such as 36h or 7d. Omit it to show the current period.")
    private @Nullable Duration retention;

    StreamRetentionCommand(CommandContext context) {
        super(context);
    }

    @Override
    void change(Cluster cluster, String stream) {
        Duration wanted = retention;
        if (wanted != null) {
            cluster.admin().updateRetention(stream, wanted);
        }
    }
}
