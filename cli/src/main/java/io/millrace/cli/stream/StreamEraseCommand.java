package io.millrace.cli.stream;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.format.KeyFormatOptions;
import io.millrace.cli.format.RegistryOptions;
import io.millrace.cli.input.Confirmation;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.StreamArgument;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.client.ErasureClient;
import io.millrace.formats.key.KeyCensus;
import io.millrace.formats.key.KeyNotation;
import io.millrace.formats.key.TopicKeys;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.registry.Registry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace stream erase}. */
@Command(
        name = "erase",
        description =
                "Erase all records of some keys from a stream and its copies, and wait until their bytes have left every replica's disk.",
        footer = {
            "",
            "The command reads the whole stream before and after it erases, so give it many keys at once. It fails if a record "
                    + "of the keys remains, or if the stream has keys that are spelled nearly like them. If it is interrupted, run it again. "
                    + StreamEraseCommand.UNREACHED,
            "",
            "Examples:",
            "  millrace stream erase orders --key customer-7 --dry-run",
            "  millrace stream erase orders --key customer-7 --key customer-9",
            "  millrace stream erase orders --key 297 --key-format int",
            "  millrace stream erase orders --key '{\"id\":7}' --key-format schema",
            "  millrace stream erase orders --keys-file forget.txt --yes",
            "  millrace stream erase orders --keys-file forget.csv --skip 1 --key-field 2"
        })
final class StreamEraseCommand implements Callable<Integer> {

    static final String UNREACHED =
            "The bytes stay in older backups, in snapshots of the disks, and in what consumers and destinations have received.";

    @Mixin
    private final ConnectionOptions connection;

    @Mixin
    private final OutputOption output;

    @Mixin
    private final StreamArgument stream = new StreamArgument();

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Mixin
    private final KeyList list = new KeyList();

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
        Optional<KeyNotation> notation = notation();
        List<KeyList.Entry> entries = list.read(connection.terminal().in(), key -> TopicKeys.check(key, notation));
        return connection.runOn(stream.name(), cluster -> {
            Registry registry = registryOptions.open(
                    cluster::registry, connection.terminal().in());
            TopicKeys keys = keyFormat.keys(
                    stream.name(),
                    new RecordDecoder(
                            registry, connection.context().environment().time()),
                    registry);
            if (!dryRun) {
                confirmation.ask(
                        connection.terminal(),
                        "Permanently erase " + Human.count(entries.size(), "key") + " from stream '" + stream.name()
                                + "'?",
                        "nothing was erased");
            }
            List<String> typed =
                    entries.stream().flatMap(entry -> entry.readings().stream()).toList();
            List<String> columns =
                    entries.stream().flatMap(entry -> entry.columns().stream()).toList();
            Supplier<KeyCensus> censuses = () -> new KeyCensus(keys, typed, notation, columns);
            return erase(
                    new Erasure(connection, cluster, stream.name()),
                    new ErasureFindings(censuses.get(), entries, notation),
                    censuses);
        });
    }

    private int erase(Erasure erasure, ErasureFindings before, Supplier<KeyCensus> censuses) {
        boolean isReadable = erasure.search(before.census());
        Map<String, Integer> counts = isReadable ? before.counts() : Map.of();
        if (!isReadable && erasure.finds(before.uncertainBytes())) {
            throw CommandFailure.refused(
                    "The stream cannot be read, and has records that your keys may or may not mean,"
                            + " so nothing was erased. For a file with quotes, spaces or columns, add --key-field N or --exact."
                            + " For numbers, add --key-format.");
        }
        Set<ByteBuffer> bytes = bytes(before.census());
        ErasureClient.Progress result = erasure.erase(bytes, options(dryRun));
        long remaining = 0;
        Optional<String> unchecked = before.census().unchecked();
        if (!dryRun) {
            KeyCensus after = censuses.get();
            remaining = isReadable && erasure.search(after)
                    ? after.matches()
                    : erasure.erase(bytes, options(true)).erasedRecords();
            unchecked = unchecked.or(after::unchecked);
        }
        Optional<String> failure = unchecked
                .map(
                        cause -> "Some keys of the stream could not be decoded, and may be among yours: " + cause
                                + " Repeat the command when the registry can be read, or add --key-format text if you mean only text.")
                .or(before::undecoded)
                .or(() -> list.isExact() ? Optional.empty() : before.doubt());
        if (remaining > 0 && result.keptAggregates() == 0) {
            failure = Optional.of("A second search still found " + Human.count(remaining, "record")
                    + " of the keys. Stop the producers that write them, and repeat the command.");
        }
        List<String> failures = new ArrayList<>(erasure.remains());
        failure.ifPresent(failures::add);
        if (!isReadable && !areBytesGiven(before.notation())) {
            failures.add(
                    "The stream cannot be read, so the keys may remain in other spellings, or with a schema. Repeat"
                            + " the command with the permission to read, after undeleting a deleted stream. If you mean only"
                            + " these bytes, add --key-format and --exact.");
        }
        boolean isComplete = failures.isEmpty() && (dryRun || result.keptAggregates() == 0);
        print(result, counts, isComplete);
        before.warnings().forEach(connection::warn);
        if (!failures.isEmpty()) {
            throw CommandFailure.refused(String.join("\n", failures));
        }
        return isComplete ? ExitCode.OK : ExitCode.REFUSED;
    }

    /** Returns whether the user has ruled out all keys that only a search could find. */
    private boolean areBytesGiven(Optional<KeyNotation> notation) {
        return notation.filter(it -> it == KeyNotation.HEX || it == KeyNotation.BASE64 || list.isExact())
                .isPresent();
    }

    private Set<ByteBuffer> bytes(KeyCensus census) {
        // The keys that occur come first, because an aggregate is kept unless one call has all of its keys.
        Set<ByteBuffer> bytes = new LinkedHashSet<>(census.foundBytes());
        bytes.addAll(census.derivedBytes());
        Set<ByteBuffer> others = census.otherBytes();
        if (bytes.isEmpty()) {
            connection.warn("No record has such a key, and the keys have no subject, so the disks were not searched. If"
                    + " an erasure was interrupted, repeat it with --key-schema SUBJECT.");
        } else if (!others.isEmpty() && !dryRun) {
            // Once their records are gone, no search finds these bytes again, but the disks may still have them.
            connection.remark("If this erasure is interrupted, also run it with --key-format hex for these keys: "
                    + others.stream()
                            .map(key -> HexFormat.of().formatHex(key.array()))
                            .collect(Collectors.joining(" ")));
        }
        return bytes;
    }

    private Set<ErasureClient.Option> options(boolean onlyCounts) {
        Set<ErasureClient.Option> options = EnumSet.noneOf(ErasureClient.Option.class);
        if (onlyCounts) {
            options.add(ErasureClient.Option.DRY_RUN);
        }
        if (withAggregates) {
            options.add(ErasureClient.Option.WITH_AGGREGATES);
        }
        return options;
    }

    private void print(ErasureClient.Progress result, Map<String, Integer> counts, boolean isComplete) {
        Map<String, Object> json = Json.object();
        json.put("name", stream.name());
        json.put("dryRun", dryRun);
        json.put("erasedRecords", result.erasedRecords());
        json.put("erasedCopies", result.erasedCopies());
        json.put("keptAggregates", result.keptAggregates());
        json.put("complete", isComplete);
        json.put("recordsByKey", counts);
        json.put("destinations", result.destinations());
        output.print(json, () -> lines(result, counts, isComplete));
    }

    private List<String> lines(ErasureClient.Progress result, Map<String, Integer> counts, boolean isComplete) {
        String records = Human.count(result.erasedRecords(), "record") + " from stream '" + stream.name() + "'";
        List<String> lines = new ArrayList<>();
        lines.add(
                dryRun ? "would erase " + records : "erased " + records + "; the replicas have rewritten their files");
        counts.forEach((key, count) -> lines.add("  " + ErasureFindings.quoted(key) + ": "
                + (count == 0 ? "no records" : Human.count(count, "record"))));
        if (result.keptAggregates() > 0) {
            lines.add("The keys remain in " + Human.count(result.keptAggregates(), "KPL aggregate")
                    + " with records of other keys. Add --with-aggregates to erase those records too.");
        }
        if (result.erasedCopies() > 0) {
            lines.add("erased " + Human.count(result.erasedCopies(), "copy", "copies") + " from other streams");
        }
        if (!result.destinations().isEmpty()) {
            lines.add("These destinations may have received the records. Erase them there yourself:");
            result.destinations().forEach(destination -> lines.add("  " + destination));
        }
        lines.add(UNREACHED + (isComplete && !dryRun ? " From the backups, no restore brings them back." : ""));
        return lines;
    }

    private Optional<KeyNotation> notation() {
        Optional<KeyNotation> chosen = keyFormat.notation();
        if (hex && chosen.orElse(KeyNotation.HEX) != KeyNotation.HEX) {
            throw CommandFailure.usage("--hex cannot be combined with --key-format "
                    + chosen.orElseThrow().label() + ".");
        }
        return hex ? Optional.of(KeyNotation.HEX) : chosen;
    }
}
