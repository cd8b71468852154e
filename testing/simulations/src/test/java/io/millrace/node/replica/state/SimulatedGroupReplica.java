package io.millrace.node.replica.state;

import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ProducerId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.LogReader;
import io.millrace.common.log.ReplicatedStateMachine;
import io.millrace.common.record.Block;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.shard.ProducerMemory;
import io.millrace.node.shard.Shard;
import io.millrace.node.store.log.AppendLayout;
import io.millrace.node.store.log.Place;
import io.millrace.proto.storage.v1.GroupCommand;
import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * A data group's replica without RocksDB: the product's rules ({@link GroupState}) and rows ({@link RowCodec}) over maps. What
 * was not flushed is lost when the machine is made again from its {@link Disk}, but for what the store wrote by itself: like
 * RocksDB it does so now and then, so that a crash finds any state between the last flush and the last entry. Blocks lie in the log, as in
 * the product (ADR 0048), and what the log drops is taken over before.
 */
public final class SimulatedGroupReplica implements ReplicatedStateMachine<GroupResult> {

    /** How often the store writes by itself. */
    private static final int ENTRIES_PER_WRITE = 16;

    private final GroupId group;
    private final NodeId node;
    private final Disk disk;
    private final Store store;
    private final Observer observer;
    private final Supplier<LogReader> log;
    private final Map<Long, NavigableMap<Long, Place>> blocks = new HashMap<>();
    /** Commands that were taken over from the log. */
    private final NavigableMap<Long, ByteBuffer> files = new TreeMap<>();

    private GroupState state = new GroupState();
    private LogPosition applied = LogPosition.NONE;

    /** Hears what was decided and stored. */
    public interface Observer {

        /** After each entry. */
        void applied(GroupId group, NodeId node, long index, GroupCommand command, GroupResult result);

        /** The replica begins with what its disk has. */
        void opened(GroupId group, NodeId node, LogPosition position);

        /** The replica says that everything up to there is on its disk. */
        void flushed(GroupId group, NodeId node, LogPosition position);

        /** The replica took over the state of another. */
        void installed(GroupId group, NodeId node, LogPosition position);

        /** A block that the replica should have is not in the log nor in its files, or not as it was stored. */
        void damaged(GroupId group, NodeId node, long shardUid, long baseOffset);
    }

    /** Where a replica's store can go wrong; right as it is. */
    public interface Store {

        /** What a command becomes before it is decided. */
        default GroupCommand command(GroupCommand command) {
            return command;
        }

        /** Whether a state is written only when the log has written the entries that it refers to. */
        default boolean waitsForTheLog() {
            return true;
        }

        /** Whether what is taken over from the log is on disk before the log drops it. */
        default boolean syncsFiles() {
            return true;
        }

        /** Whether a block that is read is held against the header that was stored when it was decided. */
        default boolean checksHeaders() {
            return true;
        }

        /** Whether a flush writes. */
        default boolean syncs() {
            return true;
        }

        /** The position that is written with a state. */
        default long written(long index) {
            return index;
        }

        /** The position that a checkpoint says it has. */
        default long sent(long index) {
            return index;
        }

        /** Whether a checkpoint has what shards remember of producers. */
        default boolean sendsProducers() {
            return true;
        }

        /** What is read back of a shard. */
        default Shard.Progress opened(Shard.Progress progress) {
            return progress;
        }

        /** What a checkpoint says of a shard. */
        default Shard.Progress sent(Shard.Progress progress) {
            return progress;
        }
    }

    /** What survives a crash. */
    public static final class Disk {
        private Image image = new Image(LogPosition.NONE, List.of(), Map.of(), Map.of());
        private final NavigableMap<Long, ByteBuffer> files = new TreeMap<>();
    }

    private record ProducerRow(long shardUid, ProducerId producer, byte[] row) {}

    private record Image(
            LogPosition position,
            List<byte[]> shards,
            Map<Long, List<ProducerRow>> producers,
            Map<Long, NavigableMap<Long, Place>> blocks) {}

    /**
     * Not opened yet.
     *
     * @param log what the replica has of its log
     * @param store what goes wrong in it; nothing in a right world
     */
    public SimulatedGroupReplica(
            GroupId group, NodeId node, Disk disk, Supplier<LogReader> log, Store store, Observer observer) {
        this.group = group;
        this.node = node;
        this.disk = disk;
        this.log = log;
        this.store = store;
        this.observer = observer;
    }

    @Override
    public LogPosition open() {
        files.clear();
        files.putAll(disk.files);
        load(disk.image, store::opened);
        observer.opened(group, node, applied);
        return applied;
    }

    @Override
    public GroupResult apply(LogPosition position, ByteBuffer command) {
        GroupCommand parsed;
        try {
            parsed = GroupCommand.parseFrom(command);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Changes changes = new Changes();
        GroupResult result = state.apply(store.command(parsed), position.index(), changes);
        List<AppendLayout.Span> spans = changes.blocks().isEmpty() ? List.of() : AppendLayout.of(command);
        for (NewBlock block : changes.blocks()) {
            int offset = spans.get(block.source().number()).offset();
            blocks.computeIfAbsent(block.shardUid(), uid -> new TreeMap<>())
                    .put(block.baseOffset(), new Place(position.index(), offset, block.header()));
        }
        changes.dropped().forEach(blocks::remove);
        changes.trimmed().forEach(this::dropTrimmed);
        applied = position;
        if (position.index() % ENTRIES_PER_WRITE == 0) {
            write();
        }
        observer.applied(group, node, position.index(), parsed, result);
        return result;
    }

    /** Whole blocks only, as in the store. */
    private void dropTrimmed(long uid) {
        NavigableMap<Long, Place> of = blocks.getOrDefault(uid, new TreeMap<>());
        Long first = of.floorKey(state.shard(uid).orElseThrow().progress().firstOffset());
        if (first != null) {
            of.headMap(first, false).clear();
        }
    }

    private void write() {
        while (store.waitsForTheLog() && log.get().flushedIndex() < applied.index()) {
            // The disk goes on meanwhile.
        }
        disk.image = image(written(applied));
    }

    private LogPosition written(LogPosition position) {
        return new LogPosition(position.term(), store.written(position.index()));
    }

    @Override
    public void advance(LogPosition position) {
        applied = position;
    }

    @Override
    public LogPosition flush() {
        if (store.syncs()) {
            write();
        }
        observer.flushed(group, node, applied);
        return applied;
    }

    @Override
    public void logIsCut(long upTo) {
        LogReader reader = log.get();
        long next = files.isEmpty() ? 0 : files.lastKey() + 1;
        for (long index = Math.max(next, reader.firstIndex()); index <= upTo; index++) {
            ByteBuffer command = reader.command(index);
            if (command != null) {
                files.put(index, command);
            }
        }
        if (store.syncsFiles()) {
            disk.files.putAll(files.tailMap(next, true));
        }
    }

    @Override
    public Checkpoint checkpoint() {
        Image image = image(new LogPosition(applied.term(), store.sent(applied.index())));
        List<byte[]> rows = image.shards().stream()
                .map(row -> changed(RowCodec.shard(row), store::sent))
                .map(RowCodec::shard)
                .toList();
        NavigableMap<Long, ByteBuffer> entries = new TreeMap<>();
        image.blocks().values().stream()
                .flatMap(of -> of.values().stream())
                .forEach(place -> command(place.index()).ifPresent(command -> entries.put(place.index(), command)));
        return new ImageCheckpoint(
                new Image(
                        image.position(), rows, store.sendsProducers() ? image.producers() : Map.of(), image.blocks()),
                entries);
    }

    @Override
    public LogPosition install(Checkpoint checkpoint) {
        Image image = ((ImageCheckpoint) checkpoint).image();
        disk.image = image;
        disk.files.clear();
        disk.files.putAll(((ImageCheckpoint) checkpoint).entries());
        files.clear();
        files.putAll(disk.files);
        load(image, progress -> progress);
        observer.installed(group, node, applied);
        return applied;
    }

    @Override
    public void close() {
        // Memory only.
    }

    /** A shard as it is applied here. */
    public Optional<ShardView> shard(long uid) {
        return state.shard(uid).map(SimulatedGroupReplica::view);
    }

    /** All shards here. */
    public Collection<ShardView> shards() {
        return state.shards().stream().map(SimulatedGroupReplica::view).toList();
    }

    /** At most two blocks: the one that holds the offset, and what follows it. */
    public NavigableMap<Long, byte[]> read(long uid, long offset) {
        NavigableMap<Long, Place> all = blocks.getOrDefault(uid, new TreeMap<>());
        NavigableMap<Long, byte[]> page = new TreeMap<>();
        Map.Entry<Long, Place> next = all.floorEntry(offset);
        while (next != null && page.size() < 2) {
            page.put(next.getKey(), block(uid, next.getKey(), next.getValue()));
            next = all.higherEntry(next.getKey());
        }
        return page;
    }

    /** All blocks of a shard, by the offset of their first record. */
    public NavigableMap<Long, byte[]> blocks(long uid) {
        NavigableMap<Long, byte[]> all = new TreeMap<>();
        blocks.getOrDefault(uid, new TreeMap<>()).forEach((base, place) -> all.put(base, block(uid, base, place)));
        return all;
    }

    private byte[] block(long uid, long baseOffset, Place place) {
        byte[] block = Arrays.copyOf(place.header(), BlockHeader.lengthOf(place.header()));
        int copied = store.checksHeaders() ? BlockHeader.SIZE : 0;
        Optional<ByteBuffer> command = command(place.index());
        if (command.isEmpty() || command.get().remaining() < place.offset() + block.length) {
            observer.damaged(group, node, uid, baseOffset);
            return block;
        }
        command.get().get(command.get().position() + place.offset() + copied, block, copied, block.length - copied);
        try {
            Block.read(block);
        } catch (MillraceException damage) {
            observer.damaged(group, node, uid, baseOffset);
        }
        return block;
    }

    /** Files first: the log may have lost the entry since. */
    private Optional<ByteBuffer> command(long index) {
        return Optional.ofNullable(files.get(index))
                .or(() -> Optional.ofNullable(log.get().command(index)));
    }

    /** Loses what sealed shards remember of producers: a planted bug. */
    public void forgetProducersOfSealedShards() {
        Image image = image(applied);
        Map<Long, List<ProducerRow>> kept = new HashMap<>(image.producers());
        state.shards().stream()
                .filter(shard -> shard.progress().sealed())
                .forEach(shard -> kept.remove(shard.spec().uid()));
        load(new Image(image.position(), image.shards(), kept, image.blocks()), progress -> progress);
    }

    private Image image(LogPosition position) {
        List<byte[]> rows = new ArrayList<>();
        Map<Long, List<ProducerRow>> producers = new HashMap<>();
        for (Shard shard : state.shards()) {
            long uid = shard.spec().uid();
            rows.add(RowCodec.shard(shard));
            Map<ProducerId, ProducerMemory> memories = shard.producerMemories();
            if (!memories.isEmpty()) {
                List<ProducerRow> of = new ArrayList<>();
                memories.forEach((id, memory) -> of.add(new ProducerRow(uid, id, RowCodec.producer(memory))));
                producers.put(uid, of);
            }
        }
        Map<Long, NavigableMap<Long, Place>> copy = new HashMap<>();
        blocks.forEach((uid, of) -> copy.put(uid, new TreeMap<>(of)));
        return new Image(position, rows, producers, copy);
    }

    private static Shard changed(Shard shard, UnaryOperator<Shard.Progress> change) {
        return Shard.restore(shard.spec(), change.apply(shard.progress()));
    }

    private void load(Image image, UnaryOperator<Shard.Progress> change) {
        state = new GroupState();
        image.shards().forEach(row -> state.restoreShard(changed(RowCodec.shard(row), change)));
        image.producers()
                .values()
                .forEach(rows -> rows.forEach(row -> state.shard(row.shardUid())
                        .orElseThrow()
                        .restoreProducer(row.producer(), RowCodec.producer(row.row()))));
        Map<Long, NavigableMap<Long, Place>> stored = new HashMap<>();
        image.blocks().forEach((uid, of) -> stored.put(uid, new TreeMap<>(of)));
        blocks.clear();
        blocks.putAll(stored);
        applied = image.position();
    }

    private static ShardView view(Shard shard) {
        return ShardView.of(shard);
    }

    private record ImageCheckpoint(Image image, NavigableMap<Long, ByteBuffer> entries) implements Checkpoint {

        @Override
        public LogPosition position() {
            return image.position();
        }

        @Override
        public List<File> files() {
            return List.of();
        }

        @Override
        public InputStream read(String file, long offset) throws IOException {
            throw new FileNotFoundException(file);
        }

        @Override
        public void close() {
            // Memory only.
        }
    }
}
