package io.millrace.node.store.transfer;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Longs;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.SpaceBudget;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.FileReuse;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.index.DatabaseGuard;
import io.millrace.node.store.index.LogKeeper;
import io.millrace.node.store.index.PackEdit;
import io.millrace.node.store.index.RocksDatabase;
import io.millrace.node.store.log.RawBlock;
import io.millrace.node.store.pack.Pack;
import io.millrace.node.store.pack.PackFiles;
import io.millrace.node.store.pack.PackOutput;
import io.millrace.node.store.pack.Run;
import io.millrace.node.store.pack.RunBuilder;
import io.millrace.node.store.pack.RunTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.rocksdb.RocksDBException;

/**
 * Copies the runs that a staged database still needs of the sender's packs into new ones. The ID of such a pack follows from its runs,
 * so a later attempt finds the file and continues it. The blocks are verified after the installation, when any replica can repair them.
 */
final class PackDownload implements RunTable.Source {

    /** This file makes the IDs differ from those of any other replica that copies the same runs. */
    static final String SALT = "COPY_ID";

    private static final int CALL_BYTES = 4 << 20;

    private final DatabaseGuard store;
    private final LogKeeper log;
    private final RocksDatabase staged;
    private final PackFiles files;
    private final Map<String, Long> sizes;
    private final FileReuse.Sender sender;
    private final byte[] salt;

    /** @param runs one row for each run of the sender's pack that is needed, in the order of the file */
    private record Copy(long id, List<Run> rows, Collection<Run> runs, long bytes) {}

    PackDownload(
            DatabaseGuard store,
            LogKeeper log,
            RocksDatabase staged,
            Path staging,
            List<Checkpoint.File> offered,
            FileReuse.Sender sender)
            throws IOException {
        this.store = store;
        this.log = log;
        this.staged = staged;
        this.sender = sender;
        files = staged.packFiles();
        sizes = offered.stream().collect(Collectors.toMap(Checkpoint.File::name, Checkpoint.File::size));
        if (!Files.exists(staging.resolve(SALT))) {
            byte[] random = Longs.toByteArray(store.shared().packIds().nextLong());
            store.disk().replace(staging.resolve(SALT), out -> out.write(random));
        }
        salt = Files.readAllBytes(staging.resolve(SALT));
    }

    /** Hears of each pack that is complete and synced. */
    @FunctionalInterface
    interface Listener {
        void downloaded(Pack pack, List<Pack.Part> parts, List<Run> runs) throws RocksDBException;
    }

    /** @param kept the other packs that the staged database has */
    void run(List<Pack> packs, Set<Long> kept, Listener listener)
            throws IOException, RocksDBException, SpaceBudget.NoSpaceException {
        Set<Long> useful = new HashSet<>(kept);
        long bytes = 0;
        for (Pack pack : packs) {
            Copy copy = plan(pack);
            useful.add(copy.id);
            bytes += copy.bytes - files.path(copy.id).toFile().length();
        }
        for (Path file : files.list()) {
            if (!useful.contains(PackFiles.idOf(file).orElse(0))) {
                store.disk().discard(file);
            }
        }
        sender.reserve(bytes);
        Files.createDirectories(files.directory());
        for (Pack pack : packs) {
            Copy copy = plan(pack);
            Map<Long, Long> positions = write(copy);
            Pack copied = pack.copiedAs(copy.id, copy.bytes);
            List<Pack.Part> parts = Pack.partsOf(copy.runs);
            List<Run> moved = copy.rows.stream()
                    .map(row -> row.movedTo(copy.id, Objects.requireNonNull(positions.get(row.position()))))
                    .toList();
            PackEdit.write(staged, edit -> {
                edit.addPack(copied, parts);
                for (int i = 0; i < moved.size(); i++) {
                    edit.remove(copy.rows.get(i));
                    edit.add(moved.get(i));
                }
                edit.removePack(pack.id());
            });
            listener.downloaded(copied, parts, moved);
            sender.fileCompleted();
        }
    }

    private Copy plan(Pack pack) throws RocksDBException {
        List<Run> rows = staged.packs().runs(pack.id());
        Map<Long, Run> runs = new TreeMap<>();
        rows.forEach(row -> runs.put(row.position(), row));
        Hasher id = Hashing.sha256().newHasher().putBytes(salt).putLong(pack.id());
        runs.keySet().forEach(id::putLong);
        return new Copy(
                Pack.idOf(id.hash().asLong()),
                rows,
                runs.values(),
                runs.values().stream().mapToLong(run -> run.contents().length()).sum());
    }

    /** Completes a file, and returns the new positions by the old ones. */
    private Map<Long, Long> write(Copy copy) throws IOException, SpaceBudget.NoSpaceException {
        Map<Long, Long> positions = new HashMap<>();
        long present = files.path(copy.id).toFile().length();
        List<Run> missing = new ArrayList<>();
        long start = 0;
        long position = 0;
        for (Run run : copy.runs) {
            positions.put(run.position(), position);
            position += run.contents().length();
            if (position <= present) {
                start = position;
            } else {
                missing.add(run);
            }
        }
        try (PackOutput out = new PackOutput(files, copy.id, start)) {
            List<Run> adjoining = new ArrayList<>();
            for (Run run : missing) {
                Optional<RunBuilder> local = rebuild(run);
                if (!adjoining.isEmpty()
                        && (local.isPresent()
                                || end(adjoining) != run.position()
                                || run.position() - adjoining.get(0).position() >= CALL_BYTES)) {
                    fetch(adjoining, out);
                }
                if (local.isPresent()) {
                    local.get().writeTo(out, run.contents().header().isEmpty());
                    sender.stored(run.contents().length());
                } else {
                    adjoining.add(run);
                }
            }
            fetch(adjoining, out);
        }
        return positions;
    }

    private void fetch(List<Run> adjoining, PackOutput out) throws IOException, SpaceBudget.NoSpaceException {
        if (!adjoining.isEmpty()) {
            Run first = adjoining.get(0);
            byte[] bytes = read(first.pack(), first.position(), Math.toIntExact(end(adjoining) - first.position()));
            out.write(bytes);
            sender.stored(bytes.length);
            adjoining.clear();
        }
    }

    private static long end(List<Run> runs) {
        Run last = runs.get(runs.size() - 1);
        return last.position() + last.contents().length();
    }

    /** Makes a run from the live store, which may have its blocks without having packed them yet. */
    private Optional<RunBuilder> rebuild(Run run) {
        Run.Contents wanted = run.contents();
        try {
            return store.withCursor(db -> log.cursor(db, run.shardUid(), false), cursor -> {
                RunBuilder built = new RunBuilder(run.shardUid(), wanted.start());
                for (int i = 0; i < wanted.blocks(); i++) {
                    RawBlock block = (i == 0 ? cursor.seekFrom(wanted.start()) : cursor.next()).orElse(null);
                    if (block == null
                            || !built.accepts(
                                    run.shardUid(),
                                    block,
                                    (long) wanted.length() + wanted.header().size())
                            || !block.isIntact()) {
                        return Optional.empty();
                    }
                    built.add(block);
                }
                return Optional.of(built)
                        .filter(it -> it.build(0, 0, wanted.header()).contents().equals(wanted));
            });
        } catch (DamagedStoreException | UnreadableStoreException | MillraceException downloadedInstead) {
            return Optional.empty();
        }
    }

    @Override
    public byte[] read(long pack, long position, int length) {
        String name = PackFiles.name(pack);
        int offered = (int) Math.max(0, Math.min(length, sizes.getOrDefault(name, 0L) - position));
        byte[] bytes = offered == 0 ? new byte[0] : sender.read(name, position, offered);
        return offered == length ? bytes : Arrays.copyOf(bytes, length);
    }

    boolean isOffered(long pack) {
        return sizes.containsKey(PackFiles.name(pack));
    }
}
