package io.millrace.simulation.removal;

import io.millrace.backup.Backup;
import io.millrace.backup.BackupJob;
import io.millrace.backup.BackupManifest;
import io.millrace.backup.BackupSource;
import io.millrace.backup.LedgerCalls;
import io.millrace.backup.Narrator;
import io.millrace.backup.RestoreJob;
import io.millrace.backup.TierSource;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.backup.salvage.Salvage;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.file.FileTree;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.Committed;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.removal.RemovalRules;
import io.millrace.controller.cluster.command.BackupCommands;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.objectstore.Place;
import io.millrace.proto.internal.v1.ProposeResponse;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.raft.checkpoint.CheckpointCopy.Copied;
import io.millrace.raft.checkpoint.CheckpointCopy.CopiedFile;
import io.millrace.raft.checkpoint.CheckpointSource;
import io.millrace.raft.checkpoint.FileHash;
import io.millrace.raft.checkpoint.LocalCheckpoint;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;

/** Runs the real backup and restore against a {@link SimulatedCluster}, which goes on working between their calls. */
final class SimulatedBackups implements BackupSource, Narrator, Environment {
    /** Runs between the copies. */
    Runnable meanwhile = () -> {};

    /** Sees each file that is fetched from a replica, and may corrupt it. */
    Consumer<Path> onFetch = file -> {};

    /** Runs when a backup asks for a repair. */
    Runnable onRepair = () -> {
        throw new AssertionError("A checkpoint is corrupt.");
    };

    /** Changes what the copies of the metadata say about the cluster. */
    UnaryOperator<ClusterInfo> onMetadata = info -> info;

    /** Replaces settings of the server that is restored. */
    Map<String, String> settings = Map.of();

    final List<String> results = new ArrayList<>();

    private final SimulatedCluster cluster;
    private final Ledger ledger;
    private final Path directory;
    private Ledger.Moment cut;

    /** A backup, and the moment at which it copied the metadata that a restore goes back to. */
    record Taken(Backup backup, Ledger.Moment cut) {

        boolean isPromisedAt(long millis) {
            BackupManifest.Tier tier = backup.manifest().tier();
            return tier.copied() || millis < Instant.parse(tier.keptUntil()).toEpochMilli();
        }
    }

    SimulatedBackups(SimulatedCluster cluster, Ledger ledger, Path directory) {
        this.cluster = cluster;
        this.ledger = ledger;
        this.directory = directory;
    }

    Taken take(boolean withTier) throws IOException {
        Optional<TierSource> tier = Optional.of(TierSource.of(Optional.of(Place.parse(cluster.tier.toString()))))
                .filter(source -> withTier);
        Backup backup = new BackupJob(
                        "test",
                        this,
                        new PlaceOptions().open(directory.resolve("backups").toString()),
                        tier,
                        this)
                .run();
        return new Taken(backup, cut);
    }

    Salvage salvage() throws IOException {
        return new Salvage(config(cluster.tier), directory.resolve("salvaged"), this);
    }

    /** Makes a backup from remains, restores it beside the cluster, and has it checked. */
    void recover(Salvage.Remains remains, boolean acceptsLoss, Consumer<SimulatedCluster> check) throws IOException {
        Path place = directory.resolve("salvaged");
        try (Salvage salvage = salvage()) {
            Backup backup = new BackupJob(
                            "test",
                            salvage.run(remains, acceptsLoss),
                            new PlaceOptions().open(place.toString()),
                            Optional.empty(),
                            this)
                    .run();
            restoreAll(new Taken(backup, ledger.now()), cluster.tier);
            try (SimulatedCluster restored = new SimulatedCluster(
                    cluster.env, RemovalRules.STANDARD, directory.resolve("rehearsal"), cluster.tier)) {
                restored.awaitReadable();
                check.accept(restored);
                if (remains.base().isPresent()) {
                    ledger.checkErased(restored, "a recovery");
                }
                restored.cleanUp();
            }
        } finally {
            FileTree.delete(place);
            FileTree.delete(directory.resolve("rehearsal"));
        }
    }

    /** Restores a backup beside the cluster, and accounts for every record. */
    void rehearse(Taken taken, Path tier) throws IOException {
        Path target = directory.resolve("rehearsal");
        restoreAll(taken, tier);
        try (SimulatedCluster restored = new SimulatedCluster(cluster.env, RemovalRules.STANDARD, target, tier)) {
            restored.awaitReadable();
            ledger.check(restored, taken.cut(), "a restore");
            ledger.checkErased(restored, "a restore");
            restored.cleanUp();
        }
        FileTree.delete(target);
    }

    void restore(Taken taken, Path tier, boolean acceptsLoss) throws IOException {
        new RestoreJob(config(tier), taken.backup(), new TreeMap<>(), this).run(acceptsLoss, 0);
    }

    /** An erasure needs a second replica, which confirms its uploads. */
    private void restoreAll(Taken taken, Path tier) throws IOException {
        restore(taken, tier, false);
        if (!cluster.image().erasures().rows().isEmpty()) {
            Map<String, String> second = Map.of(
                    "node.id",
                    "n2",
                    "roles",
                    "node",
                    "data.dir",
                    directory.resolve("rehearsal/n2").toString());
            new RestoreJob(config(tier, second), taken.backup(), new TreeMap<>(), this).run(false, 0);
        }
    }

    private ServerConfig config(Path tier) {
        return config(tier, settings);
    }

    private ServerConfig config(Path tier, Map<String, String> changes) {
        Map<String, String> all = new TreeMap<>(Map.of(
                "node.id",
                "n1",
                "data.dir",
                directory.resolve("rehearsal/n1").toString(),
                "tier.place",
                tier.toString(),
                "cluster.replication-factor",
                "1",
                "cluster.controllers",
                "n1@127.0.0.1:7400:7401"));
        all.putAll(changes);
        return ConfigLoader.of(all);
    }

    /** The lease renews itself on a thread of its own, which must not enter the simulation. */
    private boolean isRenewal() {
        return Thread.currentThread().getName().startsWith("millrace-backup-lease");
    }

    @Override
    public Optional<LedgerCalls> ledger() {
        return Optional.of(cluster);
    }

    @Override
    public MetadataImage recentImage() {
        return cluster.image();
    }

    @Override
    public boolean announce(BackupAnnouncement announcement) {
        if (isRenewal()) {
            throw new IllegalStateException("Virtual time needs no renewal.");
        }
        cluster.commit(BackupCommands.announce(announcement));
        return cluster.image().cluster().backups().contains(announcement.getId());
    }

    @Override
    public ProposeResponse propose(MetadataImage image, GroupId group, GroupCommand command) {
        Committed<GroupResult> committed = cluster.group(group).commit(command);
        return ProposeResponse.newBuilder()
                .setIndex(committed.position().index())
                .setErrorCode(
                        committed.result() instanceof GroupResult.Refused refused
                                ? refused.code().name()
                                : "")
                .build();
    }

    @Override
    public Copied copyMetadata(Path target) throws IOException {
        if (target.endsWith("metadata-cut")) {
            cut = ledger.now();
        }
        MetadataSnapshot taken = cluster.snapshot(ledger.now().firstUndecided());
        MetadataImage image = MetadataDelta.next(
                taken.image(),
                taken.image().version(),
                List.of(MetadataRecords.cluster(onMetadata.apply(taken.image().cluster()))));
        MetadataSnapshot snapshot = new MetadataSnapshot(image, taken.coordination(), taken.position());
        Copied copied = new Copied(
                snapshot.position(), List.of(write(target, MetadataStateMachine.FILE, snapshot.encode())), 0);
        meanwhile.run();
        return copied;
    }

    @Override
    public <T> T copyGroup(MetadataImage image, GroupId group, Optional<Replica> preferred, Copier<T> copier)
            throws IOException {
        meanwhile.run();
        try (Checkpoint checkpoint = cluster.group(group).replica().checkpoint()) {
            return copier.copy("n1", new Watched(new LocalCheckpoint(checkpoint), onFetch));
        }
    }

    private record Watched(CheckpointSource source, Consumer<Path> onFetch) implements CheckpointSource {
        @Override
        public LogPosition position() {
            return source.position();
        }

        @Override
        public List<Checkpoint.File> files() {
            return source.files();
        }

        @Override
        public String fetch(Checkpoint.File file, Path directory, LongConsumer onBytes) throws IOException {
            var unused = source.fetch(file, directory, onBytes);
            onFetch.accept(directory.resolve(file.name()));
            // A replica hashes what its disk returns.
            return HexFormat.of().formatHex(FileHash.of(directory.resolve(file.name())));
        }

        @Override
        public String hash(Checkpoint.File file) throws IOException {
            return source.hash(file);
        }
    }

    private static CopiedFile write(Path directory, String name, byte[] bytes) throws IOException {
        Files.createDirectories(directory.resolve(name).getParent());
        Files.write(directory.resolve(name), bytes);
        return new CopiedFile(
                name,
                bytes.length,
                HexFormat.of().formatHex(MessageDigests.sha256().digest(bytes)));
    }

    @Override
    public void repair(MetadataImage image, GroupId group) {
        onRepair.run();
    }

    @Override
    public Environment environment() {
        return this;
    }

    @Override
    public void say(String line) {}

    @Override
    public void result(String line) {
        results.add(line);
    }

    @Override
    public ProgressDisplay bytes(String label) {
        return ProgressDisplay.NONE;
    }

    @Override
    public TimeSource time() {
        return cluster.env.time();
    }

    @Override
    public Timers timers() {
        return cluster.system.timers();
    }

    @Override
    public RandomSource random(String component) {
        return cluster.random;
    }
}
