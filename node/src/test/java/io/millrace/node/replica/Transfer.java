package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.ByteStreams;
import io.millrace.common.file.FileTree;
import io.millrace.common.file.SpaceBudget;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.FileReuse;
import io.millrace.node.rig.StorageEvent;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.files.StoreDisk;
import io.millrace.raft.checkpoint.DirectoryCheckpoint;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** One attempt to install a replica's checkpoint on another, with reuse and downloads. A later attempt finds what this one has left. */
final class Transfer {

    private final PackingReplica sender;
    private final PackingReplica receiver;

    /** The attempt breaks off after this many whole files, or this many downloads from packs. */
    int maxFiles = Integer.MAX_VALUE;

    int maxCalls = Integer.MAX_VALUE;

    /** The attempt is a round of a long copy that ends after this many packs. */
    int maxPacks = Integer.MAX_VALUE;

    /** The attempt downloads everything, but installs nothing. */
    boolean isBulk;

    /** Changes which files are downloaded, and how much of each. */
    UnaryOperator<List<Checkpoint.File>> downloads = UnaryOperator.identity();

    Consumer<Path> beforePacks = staging -> {};

    /** The files of the checkpoint, once the attempt has begun. */
    List<Checkpoint.File> offeredFiles = List.of();

    Transfer(PackingReplica sender, PackingReplica receiver) {
        this.sender = sender;
        this.receiver = receiver;
    }

    /** Returns whether the checkpoint was installed. */
    boolean run() {
        try {
            return attempt();
        } catch (IOException | SpaceBudget.NoSpaceException e) {
            throw new AssertionError("The transfer has failed.", e);
        }
    }

    boolean attempt() throws IOException, SpaceBudget.NoSpaceException {
        StoreDisk files = receiver.ownFiles();
        Path staging = receiver.base.resolve("incoming");
        files.createDirectories(staging);
        try (Checkpoint offered = sender.rig.replica.checkpoint()) {
            offeredFiles = offered.files();
            FileReuse reuse = receiver.rig.replica.reuse();
            FileReuse.Plan plan = reuse.prepare(offeredFiles, staging);
            for (Path file : FileTree.childrenFirst(staging)) {
                if (Files.isRegularFile(file)
                        && !plan.reused().contains(staging.relativize(file).toString())) {
                    files.discard(file);
                }
            }
            for (Checkpoint.File file :
                    downloads.apply(plan.needed().stream().limit(maxFiles).toList())) {
                try (InputStream in = offered.read(file.name(), 0)) {
                    files.replace(
                            staging.resolve(file.name()),
                            out -> ByteStreams.copy(ByteStreams.limit(in, file.size()), out));
                }
            }
            if (plan.needed().size() > maxFiles) {
                return false;
            }
            beforePacks.accept(staging);
            reuse.verify(staging);
            reuse.complete(offeredFiles, staging, new Link(offered));
            if (isBulk) {
                return false;
            }
            receiver.rig.install(DirectoryCheckpoint.movable(staging, offered.position(), () -> {}));
            receiver.log.beginAfter(offered.position().index());
            receiver.events.add(StorageEvent.CHECKPOINT_INSTALLED);
            files.discardTree(staging);
            files.sync(receiver.base);
            return true;
        } catch (CancellationException brokenOff) {
            return false;
        }
    }

    /** Both replicas go on packing during a download. */
    private final class Link implements FileReuse.Sender {
        private final Checkpoint offered;
        private int callsLeft;
        private int packs;

        Link(Checkpoint offered) {
            this.offered = offered;
            callsLeft = maxCalls;
        }

        @Override
        public byte[] read(String name, long offset, int length) {
            if (GroupStore.isPack(name)) {
                if (callsLeft-- == 0) {
                    throw new CancellationException();
                }
                sender.step();
                receiver.step();
                receiver.downloadedBytes += length;
            }
            try (InputStream in = offered.read(name, offset)) {
                return in.readNBytes(length);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void reserve(long bytes) {
            assertThat(bytes).isNotNegative();
        }

        @Override
        public void stored(long bytes) {}

        @Override
        public void fileCompleted() {
            if (++packs == maxPacks) {
                throw new CancellationException();
            }
        }

        @Override
        public boolean isLastAttempt() {
            return !isBulk;
        }
    }
}
