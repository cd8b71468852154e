package io.millrace.node.job.tier;

import io.millrace.common.env.DaemonThreads;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.job.JobPool;
import io.millrace.node.tier.ObjectDownloads;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads of tiered storage. Calls to the store block, so they never run on threads that serve local records.
 *
 * @param task runs {@link TierTask}, one run at a time
 * @param jobs runs {@link JobPool}
 * @param checks verifies objects for other nodes, whose jobs wait for it; may throw OVERLOADED
 * @param downloads downloads for readers
 */
public record TierThreads(Executor task, Executor jobs, Executor checks, Executor downloads) implements AutoCloseable {
    private static final int CHECK_THREADS = 4;
    private static final int MAX_WAITING_CHECKS = 64;

    /** Creates pools whose threads exist only while they have work. */
    public static TierThreads start() {
        // Their callers bound the queues that have no limit here.
        return new TierThreads(
                pool(1, DaemonThreads.named("millrace-tier"), Integer.MAX_VALUE),
                pool(JobPool.THREADS, DaemonThreads.numbered("millrace-tier-job-"), Integer.MAX_VALUE),
                pool(CHECK_THREADS, DaemonThreads.numbered("millrace-tier-check-"), MAX_WAITING_CHECKS),
                pool(ObjectDownloads.THREADS, DaemonThreads.numbered("millrace-tier-read-"), Integer.MAX_VALUE));
    }

    private static Executor pool(int size, ThreadFactory factory, int maxWaiting) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                size, size, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(maxWaiting), factory, (task, full) -> {
                    if (!full.isShutdown()) {
                        throw new MillraceException(
                                ErrorCode.OVERLOADED, "Too many objects wait for their verification on this server.");
                    }
                });
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    @Override
    public void close() {
        for (Executor executor : List.of(task, jobs, checks, downloads)) {
            if (executor instanceof ExecutorService pool) {
                pool.shutdownNow();
            }
        }
    }
}
