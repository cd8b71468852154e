package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.env.Environment;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.file.FileTree;
import io.millrace.common.file.SpaceBudget;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.ReplicatedStateMachine.Entry;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.record.Block;
import io.millrace.common.record.StoredRecord;
import io.millrace.common.removal.RemovalRules;
import io.millrace.node.replica.offline.OfflineReplica;
import io.millrace.node.replica.repair.DamageListener;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.store.files.Disk;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.index.RocksShared;
import io.millrace.node.store.index.StoreConfig;
import io.millrace.node.store.reclaim.Reclaiming;
import io.millrace.node.store.reclaim.plan.PackRules;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.raft.log.EntryFile;
import io.prometheus.client.CollectorRegistry;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.function.Function;

/** A replica over a real RocksDB in a temporary directory, with a log that is closed and given to it every few entries. */
public final class ReplicaRig implements AutoCloseable {

    private static final int ENTRIES_IN_A_FILE = 40;

    public static final GroupId GROUP = new GroupId(3);

    /** The size of a disk whose use is not worth measuring. */
    static final long ROOMY = 1L << 50;

    private static final long MIB = 1024 * 1024;

    final Path directory;
    public final CollectorRegistry registry = new CollectorRegistry();
    public final List<Long> damaged = new CopyOnWriteArrayList<>();
    final List<GroupId> beyondRepair = new CopyOnWriteArrayList<>();
    final NodeStorage storage;
    public final RocksGroupReplica replica;
    final RigLog log;
    private final GroupId group;
    private int featureLevel = FeatureLevels.KNOWN;
    private final SystemEnvironment environment = new SystemEnvironment();

    /** The size of a disk that has only this replica on it. */
    volatile long diskBytes = ROOMY;

    volatile boolean packsAllowed = true;
    int expectedViolations;

    private long index;
    private int entries;

    public ReplicaRig(Path directory) {
        this(directory, 16 * MIB);
    }

    ReplicaRig(Path directory, long tailCacheBytes) {
        this(directory, tailCacheBytes, 16 * MIB);
    }

    ReplicaRig(Path directory, long tailCacheBytes, long memtableBytes) {
        this(directory, tailCacheBytes, memtableBytes, Duration.ofMillis(20));
    }

    /** @param reclaimInterval how long after a trim its space is given back */
    ReplicaRig(Path directory, long tailCacheBytes, long memtableBytes, Duration reclaimInterval) {
        this(
                directory,
                new StoreConfig(MIB, 64 * MIB, memtableBytes, 0, 256, 1, tailCacheBytes, 4096, reclaimInterval),
                Disk.SYSTEM);
    }

    /** Packs on a real thread, with the sizes of a server. */
    ReplicaRig(Path directory, StoreConfig config, Disk disk) {
        this(
                directory,
                system -> new RocksShared(config, disk, system),
                (rig, space) -> Reclaiming.inBackground(
                        new PackRules(
                                256 * MIB, Duration.ofHours(1), () -> rig.packsAllowed, stream -> TopicInfo.FOREVER),
                        space));
    }

    ReplicaRig(
            Path directory,
            Function<Environment, RocksShared> shared,
            BiFunction<ReplicaRig, SpaceBudget, Reclaiming> reclaiming) {
        this(directory, GROUP, RemovalRules.STANDARD, shared, reclaiming, new FileLog(directory.resolve("log")));
    }

    ReplicaRig(
            Path directory,
            GroupId group,
            RemovalRules rules,
            Function<Environment, RocksShared> shared,
            BiFunction<ReplicaRig, SpaceBudget, Reclaiming> reclaiming,
            RigLog log) {
        this.group = group;
        this.log = log;
        this.directory = directory;
        SpaceBudget space = new SpaceBudget(
                () -> new SpaceBudget.Disk(diskBytes == ROOMY ? ROOMY : diskBytes - usedBytes(), diskBytes),
                () -> 0.85);
        storage = new NodeStorage(shared.apply(environment), reclaiming.apply(this, space), rules, registry);
        replica = storage.replica(group, directory, new DamageListener() {
            @Override
            public void blockDamaged(GroupId group, long shardUid, long baseOffset) {
                damaged.add(baseOffset);
            }

            @Override
            public void storeDamaged(GroupId group, StorageFailedException failure) {
                beyondRepair.add(group);
            }
        });
        index = replica.open().index();
        replica.attach(log, () -> ClusterInfo.NONE);
    }

    /** From now on, commands that name no level are applied as entries of this one. */
    ReplicaRig atLevel(int level) {
        featureLevel = level;
        return this;
    }

    /** From now on blocks are stored whole beside the log, as before that feature level. */
    ReplicaRig storingWhole() {
        featureLevel = FeatureLevels.BLOCKS_IN_THE_LOG - 1;
        packsAllowed = false;
        return this;
    }

    public GroupResult apply(GroupCommand command) {
        return applyAt(index + 1, command);
    }

    GroupResult applyAt(long at, GroupCommand command) {
        GroupResult result = applyInOpenFile(new LogPosition(1, at), command);
        entries++;
        if (entries % ENTRIES_IN_A_FILE == 0) {
            log.close(replica);
        }
        return result;
    }

    /** Leaves it to the caller to close the log's file. */
    GroupResult applyInOpenFile(LogPosition position, GroupCommand command) {
        return applyFromLog(position, logged(position, command));
    }

    /** Applies the next entries with one call, and leaves the log's file open. */
    List<GroupResult> applyInBulk(List<GroupCommand> commands) {
        List<Entry> bulk = new ArrayList<>();
        for (GroupCommand command : commands) {
            LogPosition position = new LogPosition(1, ++index);
            bulk.add(new Entry(position, logged(position, command)));
        }
        return replica.applyAll(bulk);
    }

    private ByteBuffer logged(LogPosition position, GroupCommand command) {
        ByteBuffer bytes = ByteBuffer.wrap(command.toBuilder()
                .setFeatureLevel(command.getFeatureLevel() == 0 ? featureLevel : command.getFeatureLevel())
                .build()
                .toByteArray());
        log.add(position.index(), bytes);
        return bytes;
    }

    GroupResult applyFromLog(LogPosition position, ByteBuffer command) {
        index = position.index();
        return replica.apply(position, command);
    }

    void install(Checkpoint checkpoint) {
        index = replica.install(checkpoint).index();
    }

    public AppendOutcome append(long arrivalMillis, BlockAppend block) {
        return ((GroupResult.Appended) apply(Commands.append(arrivalMillis, block)))
                .blocks()
                .get(0);
    }

    /** Makes everything durable, so that another rig can open the directory. */
    public void persist() {
        log.close(replica);
        replica.flush();
    }

    /** Returns the files of the replica, which must be closed. */
    public OfflineReplica offline() {
        return new OfflineReplica(group, directory, storage);
    }

    long usedBytes() {
        return bytesIn(directory.resolve("db").toFile());
    }

    private static long bytesIn(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Arrays.stream(children).mapToLong(ReplicaRig::bytesIn).sum();
    }

    public long index() {
        return index;
    }

    /** Reads all records, and returns a hash of each shard by its UID. */
    Map<Long, String> digests() {
        Map<Long, String> digests = new TreeMap<>();
        for (ShardView shard : replica.shards()) {
            digests.put(
                    shard.uid(),
                    HexFormat.of()
                            .formatHex(replica.maintenance().digest(shard.uid()).sha256()));
        }
        return digests;
    }

    /** Payloads of all records from an offset on. */
    List<String> payloads(long uid, long fromOffset) {
        List<String> texts = new ArrayList<>();
        for (StoredBlock block : replica.records()
                .read(uid, fromOffset, Integer.MAX_VALUE, Integer.MAX_VALUE)
                .blocks()) {
            for (StoredRecord record : Block.read(block.bytes())) {
                if (block.baseOffset() + record.index() >= fromOffset) {
                    texts.add(new String(record.dataBytes(), StandardCharsets.UTF_8));
                }
            }
        }
        return texts;
    }

    /** Does what Raft does at a start: it offers the applied part of a file that the store had received whole before a crash. */
    void offerUnappliedFile() throws IOException {
        for (Path file : FileTree.childrenFirst(directory.resolve("db/entries"))) {
            if (file.toString().endsWith(".log")) {
                EntryFile entries = EntryFile.scan(file);
                if (entries.first() <= index() && index() < entries.last()) {
                    replica.logFileClosed(new LogFile(file, entries.first(), index()));
                }
            }
        }
    }

    @Override
    public void close() {
        Double violations = registry.getSampleValue(
                "millrace_store_invariant_violations_total",
                new String[] {"group"},
                new String[] {Integer.toString(group.value())});
        replica.close();
        storage.close();
        environment.close();
        assertThat(violations == null ? 0 : violations)
                .as("violated invariants")
                .isEqualTo(expectedViolations);
    }
}
