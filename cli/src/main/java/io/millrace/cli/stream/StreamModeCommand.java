package io.millrace.cli.stream;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.topic.DeclaredStream;
import io.millrace.common.metadata.StreamMode;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code millrace stream mode}. */
@Command(
        name = "mode",
        description = "Show or change a stream's capacity mode.",
        footer = {
            "",
            "In on-demand mode, the cluster splits and merges shards according to the load, and the "
                    + "split, merge and scale commands are rejected. In provisioned mode, you set the number of"
                    + " shards with those commands. The default limits allow two mode changes per day.",
            "",
            "Examples:",
            "  millrace stream mode orders",
            "  millrace stream mode orders on-demand"
        })
final class StreamModeCommand extends StreamSettingCommand {

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "MODE",
            converter = StreamModeConverter.class,
            description = "New mode: on-demand or provisioned. Omit it to show the current mode.")
    private @Nullable StreamMode mode;

    StreamModeCommand(CommandContext context) {
        super(context);
    }

    @Override
    void declare(DeclaredStream stream) {
        Optional.ofNullable(mode).ifPresent(stream::setMode);
    }

    @Override
    void change(Cluster cluster, String stream) {
        StreamMode wanted = mode;
        if (wanted != null) {
            cluster.admin().updateStreamMode(stream, wanted);
        }
    }
}
