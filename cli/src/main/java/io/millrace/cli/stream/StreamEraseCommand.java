package io.millrace.cli.stream;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.format.KeyFormatOptions;
import io.millrace.cli.format.RegistryOptions;
import io.millrace.cli.input.Confirmation;
import io.millrace.cli.input.DocumentFile;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.StreamArgument;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.client.ErasureClient;
import io.millrace.common.error.MillraceException;
import io.millrace.formats.key.KeyNotation;
import io.millrace.formats.key.TopicKeys;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.registry.Registry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace stream erase}. */
@Command(
        name = "erase",
        description =
                "Erase all records of some keys from a stream, and wait until their bytes have left every replica's disk.",
        footer = {
            "",
            "The command reads the whole stream, so give it many keys at once. If it is interrupted, run it again. "
                    + StreamEraseCommand.UNREACHED,
            "",
            "Examples:",
            "  millrace stream erase orders --key customer-7 --dry-run",
            "  millrace stream erase orders --key customer-7 --key customer-9",
            "  millrace stream erase orders --key 297 --key-format int",
            "  millrace stream erase orders --key '{\"id\":7}' --key-format schema",
            "  millrace stream erase orders --keys-file forget.txt --yes"
        })
final class StreamEraseCommand implements Callable<Integer> {

    static final String UNREACHED =
            "An erasure does not reach the files of backups, snapshots of the disks, other streams, dead letters, or what consumers and deliveries have copied.";

    @Mixin
    private final ConnectionOptions connection;

    @Mixin
    private final OutputOption output;

    @Mixin
    private final StreamArgument stream = new StreamArgument();

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Option(names = "--key", paramLabel = "KEY", description = "A partition key or Kafka key. Can be repeated.")
    private List<String> given = new ArrayList<>();

    @Option(
            names = "--keys-file",
            paramLabel = "FILE",
            description =
                    "A text file with one key on each line, or - for standard input. Spaces around a key and empty lines are ignored.")
    private @Nullable String file;

    @Option(names = "--hex", description = "The same as --key-format hex.")
    private boolean hex;

    @Mixin
    private final KeyFormatOptions keyFormat = new KeyFormatOptions();

    @Mixin
    private final RegistryOptions registryOptions = new RegistryOptions();

    @Option(
            names = "--with-aggregates",
            description =
                    "Also erase KPL aggregates that mix a key with others, including their records of the other keys.")
    private boolean withAggregates;

    @Option(names = "--dry-run", description = "Only count the records.")
    private boolean dryRun;

    StreamEraseCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
        output = new OutputOption(context);
    }

    @Override
    public Integer call() throws IOException {
        Set<String> keys = keys();
        Optional<KeyNotation> notation = notation();
        boolean hasSchema = notation.equals(Optional.of(KeyNotation.SCHEMA));
        List<byte[]> plain = hasSchema ? List.of() : bytes(keys, notation.orElse(KeyNotation.TEXT));
        return connection.runOn(stream.name(), cluster -> {
            Registry registry = registryOptions.open(
                    cluster::registry, connection.terminal().in());
            RecordDecoder decoder = new RecordDecoder(
                    registry, connection.context().environment().time());
            KeysToErase finder = new KeysToErase(
                    connection, cluster, stream.name(), keyFormat.keys(stream.name(), decoder, registry));
            if (!dryRun) {
                confirmation.ask(
                        connection.terminal(),
                        "Permanently erase " + Human.count(keys.size(), "key") + " from stream '" + stream.name()
                                + "'?",
                        "nothing was erased");
            }
            List<byte[]> bytes = hasSchema ? finder.withSchema(keys) : plain;
            if (bytes.isEmpty()) {
                throw CommandFailure.refused("No record of '" + stream.name() + "' has such a key, and the keys have no"
                        + " subject. If an erasure was interrupted, repeat it with --key-schema SUBJECT.");
            }
            ErasureClient.Progress result = erase(cluster, bytes, dryRun);
            boolean hasFound = found(result) > 0;
            Optional<String> doubt = hasFound ? Optional.empty() : finder.doubt(keys, notation);
            if (doubt.isEmpty() && notation.isEmpty()) {
                doubt = finder.missed(keys, hasFound, others -> found(erase(cluster, others, true)));
            }
            if (doubt.isPresent()) {
                throw CommandFailure.refused(
                        (hasFound ? lines(result).get(0) : "No record has such a key") + ", but " + doubt.get() + ".");
            }
            Map<String, Object> json = Json.object();
            json.put("name", stream.name());
            json.put("dryRun", dryRun);
            json.put("erasedRecords", result.erasedRecords());
            json.put("keptAggregates", result.keptAggregates());
            output.print(json, () -> lines(result));
            return dryRun || result.keptAggregates() == 0 ? ExitCode.OK : ExitCode.REFUSED;
        });
    }

    private static long found(ErasureClient.Progress result) {
        return result.erasedRecords() + result.keptAggregates();
    }

    private ErasureClient.Progress erase(Cluster cluster, List<byte[]> keys, boolean onlyCounts) {
        Set<ErasureClient.Option> options = EnumSet.noneOf(ErasureClient.Option.class);
        if (onlyCounts) {
            options.add(ErasureClient.Option.DRY_RUN);
        }
        if (withAggregates) {
            options.add(ErasureClient.Option.WITH_AGGREGATES);
        }
        try (ProgressDisplay display = connection
                .terminal()
                .progress(
                        "erasing",
                        ProgressDisplay.Unit.BYTES,
                        connection.verbosity(),
                        connection.context().environment().time())) {
            return cluster.erasure()
                    .erase(
                            stream.name(),
                            keys,
                            options,
                            progress -> display.update(progress.searchedBytes(), 0, progress.activity()));
        }
    }

    private List<String> lines(ErasureClient.Progress result) {
        String records = Human.count(result.erasedRecords(), "record") + " from stream '" + stream.name() + "'";
        List<String> lines = new ArrayList<>();
        lines.add(
                dryRun ? "would erase " + records : "erased " + records + "; the replicas have rewritten their files");
        if (result.keptAggregates() > 0) {
            lines.add("The keys remain in " + Human.count(result.keptAggregates(), "KPL aggregate")
                    + " with records of other keys. Add --with-aggregates to erase those records too.");
        }
        lines.add(UNREACHED);
        return lines;
    }

    private Set<String> keys() throws IOException {
        Set<String> keys = new LinkedHashSet<>(given);
        String path = file;
        if (path != null) {
            DocumentFile.read(path, connection.terminal().in())
                    .lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty())
                    .forEach(keys::add);
        }
        if (keys.isEmpty()) {
            throw CommandFailure.usage(
                    path == null ? "Give the keys with --key or --keys-file." : "The file " + path + " has no keys.");
        }
        return keys;
    }

    private Optional<KeyNotation> notation() {
        Optional<KeyNotation> chosen = keyFormat.notation();
        if (hex && chosen.orElse(KeyNotation.HEX) != KeyNotation.HEX) {
            throw CommandFailure.usage("--hex cannot be combined with --key-format "
                    + chosen.orElseThrow().label() + ".");
        }
        return hex ? Optional.of(KeyNotation.HEX) : chosen;
    }

    private static List<byte[]> bytes(Set<String> keys, KeyNotation notation) {
        try {
            return keys.stream().map(key -> TopicKeys.bytes(key, notation)).toList();
        } catch (MillraceException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }
}
