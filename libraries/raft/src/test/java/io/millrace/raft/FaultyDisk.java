package io.millrace.raft;

import io.millrace.common.file.FileTree;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.LogPosition;
import io.millrace.raft.ratis.LogDisk;
import io.millrace.raft.ratis.LogDisk.Step;
import io.millrace.testkit.Await;
import io.millrace.testkit.RecordingStateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.util.CodeInjectionForTesting;

/**
 * Follows what one replica makes durable, and stalls or fails its steps. A host cannot be killed inside a JVM, so a crash is an {@link
 * Image} of its files, which replaces them after the host has been closed. Thread-safe.
 */
final class FaultyDisk implements AutoCloseable {

    private static final Set<FaultyDisk> DISKS = ConcurrentHashMap.newKeySet();
    private static final String META = "raft-meta";

    static {
        CodeInjectionForTesting.put(LogDisk.HOOK, (path, step, none) -> {
            DISKS.stream()
                    .filter(disk -> ((Path) path).startsWith(disk.groupDir))
                    .forEach(disk -> disk.take((Step) step, (Path) path));
            return true;
        });
    }

    /** The files of the log, and the durable position of the state, at one instant. */
    record Image(Map<Path, ByteString> files, LogPosition state) {}

    private final Path groupDir;
    private final RecordingStateMachine.Disk state;
    private final Set<TermIndex> syncedEntries = new HashSet<>();
    private final Set<String> syncedVotes = new HashSet<>();
    private final Map<Path, ByteString> syncedFiles = new HashMap<>();
    private long syncedTerm;
    private boolean crashed;

    private volatile BiConsumer<Step, Path> fault = (step, path) -> {};

    FaultyDisk(RaftCluster cluster, NodeId node) {
        groupDir = cluster.log(node, RaftCluster.GROUP, "");
        state = cluster.disk(node, RaftCluster.GROUP);
        DISKS.add(this);
    }

    /** Sets what runs before each step. It may block, or throw an {@link UncheckedIOException}. */
    void beforeEachStep(BiConsumer<Step, Path> action) {
        fault = action;
    }

    void repair() {
        beforeEachStep((step, path) -> {});
    }

    /** Holds the next step of a kind until the disk resumes, and returns a future that completes when it arrives. */
    CompletableFuture<Void> stall(Step kind, CompletableFuture<?> resumed) {
        CompletableFuture<Void> stalled = new CompletableFuture<>();
        beforeEachStep((step, path) -> {
            if (step == kind && stalled.complete(null)) {
                resumed.join();
            }
        });
        return stalled;
    }

    /** Returns whether this very entry has been on disk, in the log or as a part of the state. */
    synchronized boolean hasSynced(TermIndex entry) {
        return syncedEntries.contains(entry)
                || entry.getIndex() <= durableState().index();
    }

    synchronized boolean hasSyncedVote(long term, String candidate) {
        return syncedVotes.contains(term + " " + candidate);
    }

    synchronized long syncedTerm() {
        return syncedTerm;
    }

    LogPosition durableState() {
        return new RecordingStateMachine(state).open();
    }

    /** Returns what a kill would leave now. The lock keeps new steps back, and those under way end while it reads. */
    synchronized Image afterKill() {
        AtomicReference<Image> last = new AtomicReference<>();
        Await.until("the files stand still", () -> {
            try {
                Image now = new Image(readAll(), durableState());
                return now.equals(last.getAndSet(now));
            } catch (UncheckedIOException renamedMeanwhile) {
                return false;
            }
        });
        return last.get();
    }

    /** Returns what a power failure could leave now: the vote whose name was synced, and half of the unsynced entries. */
    synchronized Image afterPowerFailure() {
        Image image = afterKill();
        image.files().replaceAll((path, bytes) -> {
            ByteString synced = syncedFiles.getOrDefault(path, ByteString.EMPTY);
            if (name(path).equals(META)) {
                return synced;
            }
            return isOpenLog(path)
                    ? bytes.substring(0, Math.min(bytes.size(), (synced.size() + bytes.size()) / 2))
                    : bytes;
        });
        return image;
    }

    /** Takes an image, and ignores what the host does until that image is restored. */
    synchronized Image crash(Function<FaultyDisk, Image> kind) {
        crashed = true;
        return kind.apply(this);
    }

    /** Replaces the files of a stopped host. They count as synced, because a start syncs what it finds. */
    synchronized void restore(Image image) throws IOException {
        FileTree.delete(groupDir);
        state.goBackTo(image.state());
        crashed = false;
        for (Map.Entry<Path, ByteString> file : image.files().entrySet()) {
            Files.createDirectories(file.getKey().getParent());
            noteSynced(Files.write(file.getKey(), file.getValue().toByteArray()));
        }
    }

    private void take(Step step, Path path) {
        if (step != Step.SYNCED) {
            fault.accept(step, path);
        }
        synchronized (this) {
            if (step == Step.SYNCED && !crashed) {
                if (!Files.isDirectory(path)) {
                    noteSynced(path);
                } else if (Files.exists(path.resolve(META))) {
                    noteSynced(path.resolve(META));
                }
            }
        }
    }

    private void noteSynced(Path path) {
        try {
            ByteString bytes = ByteString.copyFrom(Files.readAllBytes(path));
            syncedFiles.put(path, bytes);
            if (name(path).equals(META)) {
                Properties meta = new Properties();
                meta.load(bytes.newInput());
                long term = Long.parseLong(meta.getProperty("term"));
                syncedTerm = Math.max(syncedTerm, term);
                syncedVotes.add(term + " " + meta.getProperty("votedFor"));
            } else if (isOpenLog(path)) {
                noteEntries(bytes.newCodedInput());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void noteEntries(CodedInputStream file) {
        try {
            file.skipRawBytes(Long.BYTES);
            while (!file.isAtEnd()) {
                LogEntryProto entry = LogEntryProto.parseFrom(file.readByteBuffer());
                file.skipRawBytes(Integer.BYTES);
                syncedEntries.add(TermIndex.valueOf(entry));
            }
        } catch (IOException tornTail) {
            return;
        }
    }

    private Map<Path, ByteString> readAll() {
        Map<Path, ByteString> files = new TreeMap<>();
        try (Stream<Path> paths = Files.exists(groupDir) ? Files.walk(groupDir) : Stream.empty()) {
            for (Path path : paths.filter(Files::isRegularFile).toList()) {
                files.put(path, ByteString.copyFrom(Files.readAllBytes(path)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return files;
    }

    private static boolean isOpenLog(Path path) {
        return name(path).matches("log_inprogress_\\d+");
    }

    static String name(Path path) {
        return path.getFileName().toString();
    }

    @Override
    public void close() {
        DISKS.remove(this);
    }
}
