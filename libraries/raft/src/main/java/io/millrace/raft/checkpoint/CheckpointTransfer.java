package io.millrace.raft.checkpoint;

import io.grpc.StatusRuntimeException;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.SpaceBudget;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.FileReuse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One transfer of a checkpoint to this server, on one thread (ADR 0112). Each attempt lists the sender's files, keeps or links what
 * the local disk already has, reserves space for the rest, and downloads it. A long transfer takes several attempts
 * ({@link CopyRounds}). If the transfer fails, complete files stay for the next.
 */
final class CheckpointTransfer {

    private static final Logger LOG = LoggerFactory.getLogger(CheckpointTransfer.class);
    private static final int MAX_FAILURES = 10;
    private static final Duration RENEWAL = Duration.ofMinutes(1);

    private final Shared shared;
    private final GroupId group;
    private final Consumer<CopyStatus> status;
    private final StagedFiles files;
    private final SpaceBudget.Reservation space;
    private final CopyRounds rounds;
    private int failures;
    private long totalBytes;
    private long receivedBytes;

    /** What the rounds before this one have received. */
    private long earlierBytes;

    /**
     * What all transfers of a server use.
     *
     * @param renewals runs the calls that keep checkpoints open
     * @param pause the delay between attempts
     */
    record Shared(
            NodeId self,
            StagingArea staging,
            SpaceBudget space,
            Timers timers,
            TimeSource time,
            Executor renewals,
            Channels channels,
            Duration pause,
            Duration round,
            LongAdder downloaded) {}

    CheckpointTransfer(Shared shared, GroupId group, Consumer<CopyStatus> status) {
        this.shared = shared;
        this.group = group;
        this.status = status;
        files = shared.staging().incoming(group, bytes -> {
            shared.downloaded().add(bytes);
            received(bytes);
        });
        space = shared.space().reservation();
        rounds = new CopyRounds(shared.time(), shared.round());
    }

    /** Blocks until the checkpoint is synced to disk, or until several attempts in a row have made no progress. */
    FetchedCheckpoint run(CheckpointFetcher.Source source, long minIndex, FileReuse reuse)
            throws IOException, SpaceBudget.NoSpaceException {
        boolean hasMetCorruption = false;
        while (true) {
            try {
                return attempt(source, minIndex, reuse);
            } catch (RoundEnded e) {
                roundEnded();
            } catch (StatusRuntimeException | MillraceException e) {
                if (GrpcErrors.fromStatus(e).code() == ErrorCode.CORRUPT) {
                    LOG.error(
                            "{}: the checkpoint from {} is corrupt, so another member is asked",
                            group,
                            source.endpoint().orElse("?"));
                    hasMetCorruption = true;
                }
                // The next member may be down, and the one after it intact.
                if (hasMetCorruption) {
                    source.next();
                }
                failed(e);
            }
        }
    }

    long remainingBytes() {
        return totalBytes - receivedBytes;
    }

    private void received(long bytes) {
        failures = 0;
        receivedBytes += bytes;
        space.release(bytes);
        CopyStatus progress = CopyStatus.copying(earlierBytes + receivedBytes, earlierBytes + totalBytes);
        status.accept(rounds.isStalled() ? progress.stalledBecause(CopyStatus.OUTPACED) : progress);
    }

    private void roundEnded() {
        if (rounds.isStalled()) {
            LOG.warn("{}: {} bytes are left to copy, {}", group, remainingBytes(), CopyStatus.OUTPACED);
        } else {
            LOG.info("{}: the copy continues with a newer checkpoint; {} bytes were left", group, remainingBytes());
        }
        earlierBytes += receivedBytes;
        totalBytes -= receivedBytes;
        receivedBytes = 0;
        received(0);
    }

    private void recordsStored() {
        if (rounds.isOverAfterFile() && remainingBytes() > 0) {
            rounds.interrupted(receivedBytes, remainingBytes());
            throw new RoundEnded();
        }
    }

    /** Leaves an attempt, also from within the state machine's code, so that the next one begins at once. */
    private static final class RoundEnded extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    private void failed(RuntimeException e) {
        failures++;
        LOG.warn("{}: fetching a checkpoint failed, attempt {}: {}", group, failures, e.toString());
        status.accept(
                new CopyStatus("cannot copy what it has missed (" + e.getMessage() + ")", remainingBytes(), true));
        if (failures >= MAX_FAILURES) {
            throw new IllegalStateException("no checkpoint of " + group + " could be fetched", e);
        }
        await();
    }

    private void await() {
        CountDownLatch over = new CountDownLatch(1);
        shared.timers().after(shared.pause(), over::countDown);
        try {
            over.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("the server stops", e);
        }
    }

    private FetchedCheckpoint attempt(CheckpointFetcher.Source source, long minIndex, FileReuse reuse)
            throws IOException, SpaceBudget.NoSpaceException {
        String endpoint = source.endpoint()
                .orElseThrow(() -> new MillraceException(ErrorCode.UNAVAILABLE, "no endpoint of the leader is known"));
        rounds.begin();
        RemoteCheckpoint opened = RemoteCheckpoint.forReplica(
                shared.channels().to(endpoint), group, shared.self(), Math.max(0, minIndex), !rounds.isBulk());
        // The sender closes a checkpoint that nobody reads, and local work may take long.
        Timers.Timer renewal =
                shared.timers().every(RENEWAL, () -> shared.renewals().execute(opened::keepOpen));
        try (opened;
                space) {
            download(opened, reuse);
        } finally {
            renewal.cancel();
        }
        if (rounds.isBulk()) {
            rounds.exhausted();
            throw new RoundEnded();
        }
        StagedFiles complete = shared.staging().complete(group);
        LOG.info(
                "{}: fetched a checkpoint at log index {} from {}, for which it downloaded {} of {} bytes",
                group,
                opened.position().index(),
                endpoint,
                earlierBytes + totalBytes,
                opened.files().stream().mapToLong(Checkpoint.File::size).sum());
        return new FetchedCheckpoint(
                DirectoryCheckpoint.movable(complete.dir(), opened.position(), complete::delete),
                opened.configuration());
    }

    private void download(RemoteCheckpoint opened, FileReuse reuse) throws IOException, SpaceBudget.NoSpaceException {
        List<Checkpoint.File> missing = missing(opened, reuse);
        totalBytes = missing.stream().mapToLong(Checkpoint.File::size).sum();
        receivedBytes = 0;
        space.add(totalBytes, SpaceBudget.Priority.LASTING);
        for (Checkpoint.File file : missing) {
            space.confirm();
            rounds.working();
            fetch(opened, file);
            if (reuse.holdsRecords(file.name())) {
                recordsStored();
            }
        }
        reuse.verify(files.dir());
        reuse.complete(opened.files(), files.dir(), new Parts(opened));
    }

    /** Leaves only files of this checkpoint, or their substitutes, in the staging directory, and returns the others. */
    private List<Checkpoint.File> missing(RemoteCheckpoint opened, FileReuse reuse) throws IOException {
        FileReuse.Plan plan = reuse.prepare(opened.files(), Files.createDirectories(files.dir()));
        Set<String> present = new HashSet<>(plan.reused());
        List<Checkpoint.File> missing = new ArrayList<>();
        for (Checkpoint.File file : plan.needed()) {
            if (isStaged(opened, file)) {
                present.add(file.name());
            } else {
                missing.add(file);
            }
        }
        files.retain(present);
        return missing;
    }

    /** Another checkpoint can have different contents under the same name and size. */
    private boolean isStaged(RemoteCheckpoint opened, Checkpoint.File file) throws IOException {
        Optional<Path> staged = files.existing(file.name(), file.size());
        return staged.isPresent() && opened.hash(file).equals(HexFormat.of().formatHex(FileHash.of(staged.get())));
    }

    /** Resumes after the last byte that arrived in order, as long as the other member holds the checkpoint. */
    private void fetch(RemoteCheckpoint opened, Checkpoint.File file) throws IOException {
        StagedFiles.Incoming incoming = files.create(file.name(), file.size());
        while (!incoming.complete()) {
            try {
                opened.readRest(file, incoming, chunk -> {});
            } catch (StatusRuntimeException | MillraceException e) {
                readFailed(e);
            }
        }
    }

    /** Waits for the next read, unless the sender has closed the checkpoint, which ends the attempt. */
    private void readFailed(RuntimeException e) {
        if (GrpcErrors.fromStatus(e).code() == ErrorCode.RESOURCE_NOT_FOUND) {
            throw e;
        }
        failed(e);
    }

    /** Downloads the parts of files that the state machine asks for. */
    private final class Parts implements FileReuse.Sender {

        private final RemoteCheckpoint opened;

        Parts(RemoteCheckpoint opened) {
            this.opened = opened;
        }

        @Override
        public byte[] read(String name, long offset, int length) {
            while (true) {
                try {
                    return opened.readPart(name, offset, length, shared.downloaded()::add);
                } catch (StatusRuntimeException | MillraceException e) {
                    readFailed(e);
                }
            }
        }

        @Override
        public void reserve(long bytes) throws SpaceBudget.NoSpaceException {
            totalBytes += bytes;
            space.add(bytes, SpaceBudget.Priority.LASTING);
            rounds.working();
        }

        @Override
        public void fileCompleted() {
            recordsStored();
        }

        @Override
        public boolean isLastAttempt() {
            return !rounds.isBulk();
        }

        @Override
        public void stored(long bytes) throws SpaceBudget.NoSpaceException {
            received(Math.min(bytes, remainingBytes()));
            space.confirm();
        }
    }
}
