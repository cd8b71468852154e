package io.millrace.cli.backup;

import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.backup.stream.StreamRestore;
import io.millrace.backup.stream.TargetStream;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.input.GapConverter;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.common.encryption.Keyring;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.env.DaemonThreads;
import io.millrace.functions.call.FailureEnvelopes;
import io.millrace.mirror.ClusterCalls;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Place;
import io.millrace.server.config.ConfigException;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.encryption.KeyServices;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace stream restore} and {@code millrace topic restore}. */
@Command(
        name = "restore",
        description = "Restore one stream or topic from a backup into a running cluster, with its offsets and configs.",
        footer = {
            "",
            "It never overwrites a stream. The new one rejects writes until it is complete. If the command is"
                    + " interrupted, run it again to continue. Records that were erased after the backup are left out.",
            "",
            "Examples:",
            "  millrace ${PARENT-COMMAND-NAME} restore orders --from /backups/prod --as orders-restored --dry-run",
            "  millrace ${PARENT-COMMAND-NAME} restore orders --from s3://backups/prod/20260701T020000Z --config millrace.yaml"
        })
public final class RestoreStreamCommand implements Callable<Integer> {

    private static final int THREADS = 4;

    private final CommandContext context;

    @Mixin
    private final ConnectionOptions connection;

    @Parameters(paramLabel = "NAME", description = "The name that the stream or topic has in the backup.")
    private String name = "";

    @Option(
            names = "--from",
            paramLabel = "PLACE",
            required = true,
            description = "A backup, or a place of backups, of which the latest is used.")
    private String from = "";

    @Mixin
    private final PlaceOptions places = new PlaceOptions();

    @Option(names = "--as", paramLabel = "NAME", description = "Give the restored stream another name.")
    private String newName = "";

    @Option(
            names = "--uid",
            paramLabel = "UID",
            description = "Choose among streams of the backup that had the same name.")
    private long uid;

    @Option(names = "--dry-run", description = "Show what would be restored, and verify it, without changing anything.")
    private boolean dryRun;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description =
                    "Settings file of a server, for the master keys of an encrypted stream (default: --server-settings, or the environment).")
    private @Nullable Path keySettings;

    @Option(
            names = "--key",
            paramLabel = "KEY",
            description = "Encrypt the restored stream with this master key (default: the key of the original).")
    private String keyId = "";

    @Option(
            names = "--tier-place",
            paramLabel = "PLACE",
            description =
                    "Where the tiered objects are, in the form of the setting tier.place (default: the place that the backup names).")
    private String tierPlace = "";

    @Option(
            names = "--scratch",
            paramLabel = "DIR",
            description = "Directory for the files that are being read (default: the directory for temporary files).")
    private Path scratch = Path.of(System.getProperty("java.io.tmpdir"));

    @Option(
            names = "--retry-for",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            defaultValue = "2m",
            description = "How long to retry while the cluster accepts no records (default: ${DEFAULT-VALUE}).")
    private Duration patience = Duration.ZERO;

    @Option(
            names = "--accept-missing-records",
            description = "Leave out the records of missing or corrupt tiered objects. The exit code is then 1.")
    private boolean acceptMissingRecords;

    @Option(names = "--allow-empty", description = "Restore a stream that has no records in the backup.")
    private boolean allowEmpty;

    @Option(
            names = "--without-policy",
            description = "Below feature level 11, restore a stream without the Denies of its resource policy.")
    private boolean withoutPolicy;

    @Option(
            names = "--without-schemas",
            description = "Restore another cluster's records although their schema IDs are missing or different here.")
    private boolean withoutSchemas;

    @Option(
            names = "--with-offsets",
            description =
                    "Also restore the offsets and checkpoints of the stream's consumer groups, which must be stopped.")
    private boolean withOffsets;

    @Option(
            names = "--keep-positions",
            paramLabel = "TABLE",
            split = ",",
            description = "Restore although these lease tables seem to be ahead of the backup's shards.")
    private List<String> keptLeases = new ArrayList<>();

    @Option(
            names = "--gap",
            paramLabel = "N",
            converter = GapConverter.class,
            description =
                    "Skip N offsets in each open shard (default: as many as the original has used since the backup, or over"
                            + " a billion if this cluster no longer has it)." + GapConverter.RISK)
    private long gap;

    private @Nullable KeyServices keys;

    public RestoreStreamCommand(CommandContext context) {
        this.context = context;
        connection = new ConnectionOptions(context);
    }

    @Override
    public Integer call() throws IOException {
        StreamRestore.Request request =
                new StreamRestore.Request(name, uid, keyId, tier(), gap, Set.copyOf(keptLeases), options());
        return connection.run(cluster -> {
            TargetStream target = new TargetStream(
                    ClusterCalls.of(cluster.client()),
                    newName.isEmpty() ? name : newName,
                    patience,
                    context.environment().time(),
                    connection::remark);
            ExecutorService threads =
                    Executors.newFixedThreadPool(THREADS, DaemonThreads.numbered("millrace-restore-"));
            StreamRestore.Context outside = new StreamRestore.Context(
                    new TerminalNarrator(context, connection.verbosity()),
                    connection::warn,
                    this::masterKeys,
                    threads,
                    scratch,
                    new FailureEnvelopes());
            try (BackupPlace place =
                    places.waiting(outside.narrator().patience()).openBackup(from)) {
                new StreamRestore(request, target, outside).run(place);
                return ExitCode.OK;
            } catch (ObjectStoreException e) {
                throw CommandFailure.refused(String.valueOf(e.getMessage()), e);
            } finally {
                threads.shutdownNow();
                closeKeys();
            }
        });
    }

    private Optional<Place> tier() {
        try {
            return tierPlace.isEmpty() ? Optional.empty() : Optional.of(Place.parse(tierPlace));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--tier-place: " + e.getMessage());
        }
    }

    private Set<StreamRestore.Option> options() {
        Set<StreamRestore.Option> options = EnumSet.noneOf(StreamRestore.Option.class);
        Map.of(
                        StreamRestore.Option.DRY_RUN, dryRun,
                        StreamRestore.Option.ACCEPT_MISSING_RECORDS, acceptMissingRecords,
                        StreamRestore.Option.ALLOW_EMPTY, allowEmpty,
                        StreamRestore.Option.WITHOUT_POLICY, withoutPolicy,
                        StreamRestore.Option.WITHOUT_SCHEMAS, withoutSchemas,
                        StreamRestore.Option.WITH_OFFSETS, withOffsets)
                .forEach((option, given) -> {
                    if (given) {
                        options.add(option);
                    }
                });
        return options;
    }

    private synchronized MasterKeys masterKeys() {
        if (keys == null) {
            ServerConfig server = serverSettings();
            try {
                keys = new KeyServices(
                        server.encryption(),
                        server::keyring,
                        Keyring.DEFAULT_ITERATIONS,
                        context.environment(),
                        new CollectorRegistry());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return keys.masterKeys();
    }

    private ServerConfig serverSettings() {
        Path file = keySettings;
        if (file != null) {
            return ConfigLoader.load(file, context.variables());
        }
        return connection.serverSettings().orElseGet(() -> {
            try {
                return ConfigLoader.load(context.variables());
            } catch (ConfigException e) {
                throw CommandFailure.refused(
                        "Stream '" + name
                                + "' is encrypted, so the command needs its master key. Name the settings file of a server with --config.",
                        e);
            }
        });
    }

    private synchronized void closeKeys() {
        if (keys != null) {
            keys.close();
        }
    }
}
