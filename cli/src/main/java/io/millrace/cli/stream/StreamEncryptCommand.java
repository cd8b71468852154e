package io.millrace.cli.stream;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.StreamArgument;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.topic.DeclaredStream;
import io.millrace.client.EncryptionClient;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace stream encrypt}. */
@Command(
        name = "encrypt",
        description = "Encrypt a stream's new records at rest, or stop doing so.",
        footer = {
            "",
            "Records that are already stored stay as they are. Clients need no keys.",
            "",
            "Examples:",
            "  millrace stream encrypt orders",
            "  millrace stream encrypt orders --key payments",
            "  millrace stream encrypt orders --stop"
        })
final class StreamEncryptCommand implements Callable<Integer> {

    @Mixin
    private final ConnectionOptions connection;

    @Mixin
    private final OutputOption output;

    @Mixin
    private final StreamArgument stream = new StreamArgument();

    @Option(
            names = "--key",
            paramLabel = "KEY",
            description = "Name, alias or ARN of the master key (default: the cluster's default key).")
    private @Nullable String key;

    @Option(names = "--stop", description = "Store new records in plain text again.")
    private boolean stop;

    StreamEncryptCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
        output = new OutputOption(context);
    }

    @Override
    public Integer call() throws IOException {
        if (stop && key != null) {
            throw CommandFailure.usage("--stop needs no key: omit --key or --stop");
        }
        String keyId = stop ? "" : Objects.requireNonNullElse(key, EncryptionClient.DEFAULT_KEY_ID);
        connection.declare(files -> DeclaredStream.in(files, stream.name()).encrypt(keyId));
        return connection.runOn(stream.name(), cluster -> {
            if (stop) {
                cluster.encryption().stop(stream.name());
            } else {
                cluster.encryption().start(stream.name(), keyId);
            }
            Map<String, Object> json = Json.object();
            json.put("name", stream.name());
            json.put("encrypted", !stop);
            json.put("keyId", keyId);
            return output.print(
                    json,
                    () -> List.of("new records of stream '" + stream.name() + "' are "
                            + (stop ? "not encrypted" : "encrypted with the key " + keyId)));
        });
    }
}
