package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.common.reflect.Reflection;
import com.google.protobuf.ByteString;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.file.FileTree;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.LogReader;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.record.BlockEncoder;
import io.millrace.common.record.UserRecord;
import io.millrace.common.removal.RemovalRules;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.RocksGroupReplica;
import io.millrace.node.replica.repair.DamageListener;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.files.Disk;
import io.millrace.node.store.index.FileContents;
import io.millrace.node.store.index.RocksDatabase;
import io.millrace.node.store.index.RocksShared;
import io.millrace.node.store.index.StoreConfig;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.reclaim.Reclaiming;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.raft.log.EntryFile;
import io.prometheus.client.CollectorRegistry;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.rocksdb.RocksDBException;

/**
 * Gives the store of a stopped server as many final log files as terabytes of records would. Each has one small block, because what is
 * measured depends on their number, and a copy must really transfer and verify them.
 */
final class ForgedStore {
    private ForgedStore() {}

    /** Appends to the group's shards in turn, and returns the last log index. The result has no use for its old Raft log. */
    static long addLogFiles(Path store, GroupId group, int count) throws IOException, RocksDBException {
        Disk unsynced = Reflection.newProxy(
                Disk.class,
                (proxy, method, arguments) ->
                        method.getName().equals("sync") ? null : method.invoke(Disk.SYSTEM, arguments));
        try (SystemEnvironment environment = new SystemEnvironment()) {
            RocksShared shared = new RocksShared(StoreConfig.DEFAULT, unsynced, environment);
            try (NodeStorage storage =
                    new NodeStorage(shared, Reclaiming.never(), RemovalRules.STANDARD, new CollectorRegistry())) {
                long last =
                        append(storage, store, group, count, environment.time().wallMillis());
                try (RocksDatabase db = RocksDatabase.open(store.resolve("db"), shared, shared.diskOf(store))) {
                    for (EntryFiles.Kept file : db.entries().all()) {
                        FileContents.of(db, file).markFinal(db, file);
                    }
                    db.flush();
                }
                return last;
            }
        }
    }

    private static long append(NodeStorage storage, Path store, GroupId group, int count, long nowMillis)
            throws IOException {
        RocksGroupReplica replica = storage.replica(group, store, unused(DamageListener.class));
        try {
            LogPosition position = replica.open();
            replica.attach(logThatIsAlwaysWritten(), () -> ClusterInfo.NONE);
            List<Long> shards = replica.shards().stream().map(ShardView::uid).toList();
            BlockEncoder encoder = new BlockEncoder(256);
            encoder.add(new UserRecord("key", null, new byte[100]));
            ByteString block = ByteString.copyFrom(encoder.encode(0));
            Path file = store.resolve("closed");
            for (int i = 0; i < count; i++) {
                GroupCommand.Builder command =
                        GroupCommand.newBuilder().setFeatureLevel(FeatureLevels.BLOCKS_IN_THE_LOG);
                command.getAppendBuilder()
                        .setArrivalMillis(nowMillis)
                        .addBlocksBuilder()
                        .setShardUid(shards.get(i % shards.size()))
                        .setBlock(block);
                byte[] bytes = command.build().toByteArray();
                position = new LogPosition(LogPosition.RESTORED_TERM, position.index() + 1);
                assertThat(replica.apply(position, ByteBuffer.wrap(bytes))).isInstanceOf(GroupResult.Appended.class);
                try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
                    EntryFile.contents(position.index(), position.index(), index -> ByteBuffer.wrap(bytes))
                            .writeTo(out);
                }
                replica.logFileClosed(new LogFile(file, position.index(), position.index()));
                Files.delete(file);
            }
            return replica.flush().index();
        } finally {
            replica.close();
        }
    }

    // A proxy has no type arguments.
    @SuppressWarnings("unchecked")
    private static CommandLog<GroupResult> logThatIsAlwaysWritten() {
        LogReader reader = Reflection.newProxy(LogReader.class, (proxy, method, arguments) -> Long.MAX_VALUE);
        return Reflection.newProxy(CommandLog.class, (proxy, method, arguments) -> Optional.of(reader));
    }

    private static <T> T unused(Class<T> type) {
        return Reflection.newProxy(type, (proxy, method, arguments) -> {
            throw new AssertionError(method + " was called");
        });
    }

    /** Makes a second store with the same contents. The two share their immutable files. */
    static void copy(Path store, Path target) throws IOException {
        for (Path path : Lists.reverse(FileTree.childrenFirst(store))) {
            Path copy = target.resolve(store.relativize(path));
            if (!Files.isDirectory(path) && GroupStore.isRecordDirectory(path.getParent())) {
                Files.createLink(copy, path);
            } else {
                Files.copy(path, copy);
            }
        }
    }
}
