package io.millrace.raft.checkpoint;

import io.millrace.common.env.DaemonThreads;
import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.SpaceBudget;
import io.millrace.common.grpc.Channels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.FileReuse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies checkpoints from other members to the local disk, on the threads {@code checkpoint-fetch-…}. A group has one {@link
 * CheckpointTransfer} at a time. Thread-safe.
 */
public final class CheckpointFetcher implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(CheckpointFetcher.class);

    private static final int PARALLEL = 2;

    /** Ratis asks again as soon as a transfer fails, and each costs the sender a checkpoint. So a lack of space is reported after this many pauses. */
    private static final int PAUSES_WITHOUT_SPACE = 30;

    private final CheckpointTransfer.Shared shared;
    private final ExecutorService executor;
    private final ExecutorService renewals;

    /** The transfers that are queued or running. Guarded by this. */
    private final Map<GroupId, CompletableFuture<FetchedCheckpoint>> transfers = new HashMap<>();

    /**
     * Creates a fetcher without starting a transfer.
     *
     * @param staging the directory for incoming files, which nothing else uses
     * @param pause the delay between attempts
     * @param round the time after which a transfer continues with a newer checkpoint
     */
    public CheckpointFetcher(
            NodeId self,
            Path staging,
            SpaceBudget space,
            Environment env,
            Channels channels,
            Duration pause,
            Duration round) {
        renewals = new ThreadPoolExecutor(
                1,
                1,
                0,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(PARALLEL),
                DaemonThreads.named("checkpoint-renew-" + self),
                new ThreadPoolExecutor.DiscardPolicy());
        shared = new CheckpointTransfer.Shared(
                self,
                new StagingArea(staging),
                space,
                env.timers(),
                env.time(),
                renewals,
                channels,
                pause,
                round,
                new LongAdder());
        executor = Executors.newFixedThreadPool(PARALLEL, DaemonThreads.numbered("checkpoint-fetch-" + self + "-"));
    }

    /** The server to fetch from. It is looked up before each attempt, because addresses can change. */
    public interface Source {
        Optional<String> endpoint();

        /** Turns to another member, because the first has a corrupt checkpoint. */
        default void next() {}
    }

    /** Deletes what earlier processes have left behind, except what these groups can resume from. Call it before any transfer. */
    public void recover(Set<GroupId> groups) throws IOException {
        // These files may be what has filled the disk and halted the last process.
        shared.staging().recover(shared.space().available(SpaceBudget.Priority.ESSENTIAL) > 0 ? groups : Set.of());
    }

    /**
     * Fetches one checkpoint of a group.
     *
     * @param minIndex the log index that the checkpoint must include
     * @param status receives the progress, on any thread
     * @return a complete {@link DirectoryCheckpoint} that is synced to disk; closing it deletes the files
     */
    public synchronized CompletableFuture<FetchedCheckpoint> fetch(
            GroupId group, Source source, long minIndex, FileReuse reuse, Consumer<CopyStatus> status) {
        CompletableFuture<FetchedCheckpoint> result = new CompletableFuture<>();
        if (transfers.putIfAbsent(group, result) != null) {
            return failLater(
                    new MillraceException(
                            ErrorCode.UNAVAILABLE, "An earlier transfer of " + group + " has not ended yet."),
                    1);
        }
        CheckpointTransfer transfer = new CheckpointTransfer(shared, group, now -> {
            if (result.isCancelled()) {
                throw new CancellationException();
            }
            status.accept(now);
        });
        executor.execute(() -> {
            CompletableFuture<FetchedCheckpoint> outcome;
            try {
                outcome = CompletableFuture.completedFuture(transfer.run(source, minIndex, reuse));
                status.accept(CopyStatus.INSTALLING);
            } catch (SpaceBudget.NoSpaceException | IOException e) {
                String problem = e instanceof IOException
                        ? "cannot store what it has missed (" + e + ")"
                        : e.getMessage() + " to copy what it has missed; enlarge its disk";
                LOG.warn("{}: this replica {}", group, problem);
                status.accept(new CopyStatus(problem, transfer.remainingBytes(), true));
                if (shared.space().available(SpaceBudget.Priority.SPARE) == 0) {
                    // A copy that waits must not hold the space that writers need.
                    deleteStaged(group);
                }
                outcome = failLater(e, PAUSES_WITHOUT_SPACE);
            } catch (CancellationException e) {
                outcome = CompletableFuture.failedFuture(e);
            } catch (RuntimeException | Error e) {
                // Ratis does not ask again before this transfer has an outcome, so even a lack of memory must give it
                // one.
                LOG.warn("{}: the copy has ended unfinished: {}", group, e.toString());
                Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
                status.accept(new CopyStatus(
                        "cannot copy what it has missed (" + cause + ")", transfer.remainingBytes(), true));
                outcome = failLater(e, 1);
            }
            ended(group, result);
            var unused = outcome.whenComplete((fetched, failure) -> {
                if (failure != null) {
                    result.completeExceptionally(failure);
                } else if (!result.complete(fetched)) {
                    fetched.checkpoint().close();
                }
            });
        });
        return result;
    }

    private CompletableFuture<FetchedCheckpoint> failLater(Throwable failure, int pauses) {
        CompletableFuture<FetchedCheckpoint> later = new CompletableFuture<>();
        shared.timers().after(shared.pause().multipliedBy(pauses), () -> later.completeExceptionally(failure));
        return later;
    }

    private synchronized void ended(GroupId group, CompletableFuture<FetchedCheckpoint> transfer) {
        transfers.remove(group);
        if (transfer.isCancelled()) {
            discard(group);
        }
    }

    /** Cancels a group's transfer, if it has one, and deletes the files from which the next would resume. */
    public synchronized void discard(GroupId group) {
        CompletableFuture<FetchedCheckpoint> running = transfers.get(group);
        if (running != null) {
            running.cancel(false);
        } else {
            deleteStaged(group);
        }
    }

    private void deleteStaged(GroupId group) {
        try {
            shared.staging().delete(group);
        } catch (IOException e) {
            LOG.warn("{}: the files of an unfinished copy cannot be deleted", group, e);
        }
    }

    /** Returns the bytes that all transfers have downloaded. */
    public long receivedBytes() {
        return shared.downloaded().sum();
    }

    /** Cancels running transfers, whose futures then fail. */
    @Override
    public void close() {
        executor.shutdownNow();
        renewals.shutdownNow();
    }
}
