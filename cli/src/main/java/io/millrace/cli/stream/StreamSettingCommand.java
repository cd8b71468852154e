package io.millrace.cli.stream;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.StreamArgument;
import io.millrace.cli.topic.DeclaredStream;
import io.millrace.cli.topic.RetentionViews;
import io.millrace.client.RetentionDescription;
import io.millrace.client.StreamDescription;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** A command that changes one setting of a stream, if a new value is given, and shows the stream as it is then. */
abstract class StreamSettingCommand implements Callable<Integer> {

    @Mixin
    private final ConnectionOptions connection;

    @Mixin
    private final OutputOption output;

    @Mixin
    private final StreamArgument stream = new StreamArgument();

    StreamSettingCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
        output = new OutputOption(context);
    }

    /** Makes the change that was asked for, if one was. */
    abstract void change(Cluster cluster, String stream);

    /** Declares the same change in a resource file. */
    abstract void declare(DeclaredStream stream);

    @Override
    public final Integer call() throws IOException {
        connection.declare(files -> declare(DeclaredStream.in(files, stream.name())));
        return connection.runOn(stream.name(), cluster -> {
            change(cluster, stream.name());
            StreamDescription after = cluster.admin().describeStream(stream.name());
            RetentionDescription retention = cluster.admin().describeRetention(stream.name());
            Map<String, Object> json = StreamViews.json(after);
            RetentionViews.addTo(json, retention);
            List<String> lines = new ArrayList<>(List.of(StreamViews.line(after)));
            lines.addAll(RetentionViews.lines(stream.name(), retention));
            return output.print(json, () -> lines);
        });
    }
}
