package io.millrace.cli.backup;

import io.millrace.backup.Backup;
import io.millrace.backup.BackupJob;
import io.millrace.backup.BackupManifest;
import io.millrace.backup.BackupSource;
import io.millrace.backup.GrpcBackupSource;
import io.millrace.backup.Narrator;
import io.millrace.backup.PruneJob;
import io.millrace.backup.TierSource;
import io.millrace.backup.VerifyJob;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.backup.place.Scratch;
import io.millrace.backup.place.StoredFile;
import io.millrace.backup.salvage.Salvage;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.server.SettingsOptions;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Human;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.error.MillraceException;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Place;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.BackupPhase;
import io.millrace.server.config.DataConfig;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.grpc.ServerChannels;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace cluster backup}. */
@Command(
        name = "backup",
        description = "Back up the metadata and records of a running or lost cluster to a directory, S3 or Azure.",
        footer = {
            "",
            "The backup contains everything that was acknowledged before the command started. Each "
                    + "backup is a separate folder in PLACE, named after its time. Files that have not changed "
                    + "since the latest backup in PLACE are hard-linked (in a directory) or copied within the "
                    + "store instead of being transferred again. Backups can be deleted in any order. A backup "
                    + "contains the cluster's secrets, so protect it accordingly.",
            "",
            "Credentials for s3:// come from the standard AWS sources: AWS_ACCESS_KEY_ID and "
                    + "AWS_SECRET_ACCESS_KEY, AWS_PROFILE, or the role of the machine or pod. For azure://, set AZURE_STORAGE_KEY, "
                    + "or end the address with ?credential=workload-identity or ?credential=managed-identity.",
            "",
            "The command needs the settings of any server in the cluster, for the controller "
                    + "addresses, cluster.secret and TLS.",
            "",
            "Examples:",
            "  millrace cluster backup --config /etc/millrace/millrace.yaml --to /backups/orders",
            "  millrace cluster backup --config millrace.yaml --to s3://backups/orders --incremental --keep 14",
            "  millrace cluster backup --config millrace.yaml --from-data-dir /var/lib/millrace/data --to /backups/rescue",
            "  millrace cluster backup --config millrace.yaml --from-tier --base /backups/orders --to /backups/rescue",
            "  millrace cluster backup --config millrace.yaml --to s3://backups/orders --s3-endpoint https://store:9000"
        })
public final class BackupCommand implements Callable<Integer> {

    private final CommandContext context;

    @Mixin
    private final SettingsOptions settings = new SettingsOptions();

    @Option(
            names = "--to",
            paramLabel = "PLACE",
            required = true,
            description =
                    "Backup directory, which is created if necessary, or s3://BUCKET/PREFIX or azure://ACCOUNT/CONTAINER/PREFIX in an existing bucket or container.")
    private String to = "";

    @Mixin
    private final PlaceOptions places = new PlaceOptions();

    @Mixin
    private final SalvageOptions remains = new SalvageOptions();

    @Option(
            names = "--scratch",
            paramLabel = "DIR",
            description =
                    "Directory in which files are staged for upload to a bucket. It must have room for two packs and "
                            + "the index of a replica group (default: data.dir on a server, otherwise the system's temporary "
                            + "directory). For a lost cluster, it needs room for all groups (default: --to, if that is a directory).")
    private @Nullable Path scratch;

    @Option(names = "--with-tier", description = "Copy the objects of tiered storage, which is the default.")
    private boolean withTier;

    @Option(
            names = "--without-tier",
            description = "Only name the objects of tiered storage. A restore then needs the tier, which keeps "
                    + "expired objects for tier.delete-after.")
    private boolean withoutTier;

    @Option(names = "--full", description = "Fetch and verify every file again, and reuse nothing of complete backups.")
    private boolean full;

    @Option(
            names = "--incremental",
            description =
                    "In a bucket, share unchanged records with earlier backups instead of copying them. Delete such backups with --keep or prune-backups, never with a lifecycle rule.")
    private boolean incremental;

    @Option(
            names = "--keep",
            paramLabel = "NUMBER",
            description =
                    "Once the backup is verified, delete all but this many of the newest backups in PLACE, and the unfinished ones that are older.")
    private @Nullable Integer keep;

    /** The command, with what it needs from the outside. */
    public BackupCommand(CommandContext context) {
        this.context = context;
    }

    private Scratch scratch(DataConfig data) {
        // The share of a shared disk that other programs use says nothing about the server's writers.
        int fullAtPercent = data.sharedDisk() ? Scratch.WHOLE_DISK : data.slowAtPercent();
        return scratch == null ? Scratch.beside(data.dir(), fullAtPercent) : Scratch.chosen(scratch);
    }

    @Override
    public Integer call() throws IOException {
        if (keep != null) {
            PruneJob.check(keep);
            if (remains.isWanted()) {
                throw CommandFailure.usage(
                        "--keep is only for a running cluster, because earlier backups of a lost one may have records that this one lacks; leave it out");
            }
        }
        if (withTier && withoutTier) {
            throw CommandFailure.usage("give only one of --with-tier and --without-tier");
        }
        ServerConfig config = settings.load();
        Narrator narrator = new TerminalNarrator(context, settings.verbosity());
        var unused = places.waiting(narrator.patience());
        try {
            if (remains.isWanted()) {
                backUpLost(config, narrator);
            } else {
                backUpRunning(config, narrator);
            }
            return ExitCode.OK;
        } catch (ObjectStoreException e) {
            throw CommandFailure.refused(String.valueOf(e.getMessage()));
        }
    }

    private void backUpRunning(ServerConfig config, Narrator narrator) throws IOException {
        ExecutorService callbacks = Executors.newCachedThreadPool(DaemonThreads.numbered("millrace-backup-"));
        try (ServerChannels channels = ServerChannels.ofCommand(config, context.environment(), callbacks);
                BackupPlace place = places.open(to, scratch(config.data()))) {
            BackupSource cluster = new GrpcBackupSource(config, channels, narrator);
            BackupJob job = job(config, cluster, TierSource.of(config.tier().place()), place, narrator);
            Backup made = backUp(job, narrator);
            verify(made, job.inherited(), config, narrator);
            boolean pruningFailed = true;
            try {
                if (keep != null) {
                    prune(made, keep, narrator);
                    job.updateLedger(made);
                }
                pruningFailed = false;
            } finally {
                record(made, pruningFailed, cluster, narrator);
            }
        } finally {
            callbacks.shutdownNow();
        }
    }

    private static void prune(Backup made, int keep, Narrator narrator) throws IOException {
        PruneJob.Result pruned =
                new PruneJob(made.place(), false, narrator::say).run(keep, true, Optional.of(made.folder()));
        narrator.result(pruned.summary(false));
        if (!pruned.unfinished().isEmpty()) {
            narrator.result(pruned.leftovers());
        }
    }

    /** Nothing is staged in data.dir, which may be the last copy. */
    private void backUpLost(ServerConfig config, Narrator narrator) throws IOException {
        Path work = scratch != null
                ? scratch
                : Path.of(PlaceOptions.isBucket(to) ? System.getProperty("java.io.tmpdir") : to);
        try (BackupPlace place = places.open(to, Scratch.chosen(work));
                BackupPlace earlier = remains.openBase(places);
                Salvage salvage = new Salvage(config, work, narrator)) {
            Optional<Backup> base = earlier == null ? Optional.empty() : Optional.of(Backup.open(earlier));
            Optional<Place> tier = config.tier().place();
            BackupSource source = remains.source(salvage, base, tier);
            backUp(job(config, source, new TierSource(tier, base, remains.acceptsLoss()), place, narrator), narrator);
        }
    }

    private BackupJob job(
            ServerConfig config, BackupSource source, TierSource tier, BackupPlace place, Narrator narrator) {
        return new BackupJob(
                config.cluster().name(), source, place, withoutTier ? Optional.empty() : Optional.of(tier), narrator);
    }

    private Backup backUp(BackupJob job, Narrator narrator) throws IOException {
        Backup made = StopOnSignal.run(job, new BackupJob.Options(full, incremental), context.terminal());
        narrator.result("backed up " + Human.bytes(made.manifest().bytes()) + " in "
                + Human.count(made.manifest().groups().size(), "group") + " to " + made.location());
        BackupManifest.Tier tier = made.manifest().tier();
        if (tier != null && tier.lacksCopies()) {
            narrator.result("the backup lacks tiered records, so a restore needs the objects in " + tier.place());
        }
        return made;
    }

    /** The backup is good even if the cluster has become unavailable, and then its alert fires. */
    private static void record(Backup made, boolean pruningFailed, BackupSource cluster, Narrator narrator)
            throws IOException {
        try {
            if (!cluster.announce(BackupAnnouncement.newBuilder()
                    .setPhase(BackupPhase.BACKUP_PHASE_SUCCEEDED)
                    .setStartedMillis(Instant.parse(made.manifest().created()).toEpochMilli())
                    .setSizeBytes(
                            made.files().stream().mapToLong(StoredFile::bytes).sum())
                    .setPlace(made.place().name().replaceFirst("/?$", "/") + made.folder())
                    .setPruningFailed(pruningFailed)
                    .build())) {
                narrator.say("warning: the cluster has not recorded this backup as its last one");
            }
        } catch (CommandFailure | MillraceException e) {
            narrator.say("warning: the cluster has not recorded this backup as its last one: " + e.getMessage());
        }
    }

    private void verify(Backup made, BackupJob.Inherited inherited, ServerConfig config, Narrator narrator)
            throws IOException {
        try {
            VerifyJob job = new VerifyJob(config.tier().place(), false, true, narrator);
            if (keep == null) {
                job.runOnFilesOfNew(made, inherited);
            } else {
                job.runOnNew(made, inherited);
            }
        } catch (CommandFailure | ObjectStoreException e) {
            throw CommandFailure.refused(
                    "the new backup could not be verified" + (keep == null ? ": " : ", so no backup was deleted: ")
                            + e.getMessage(),
                    e);
        }
    }
}
