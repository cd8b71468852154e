package io.millrace.server.grpc;

import io.millrace.common.env.DaemonThreads;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Threads {@code millrace-grpc-N}: handlers of calls and callbacks of calls to other servers. */
public final class GrpcExecutor {

    private static final int MIN_THREADS = 4;

    private static final int QUEUE = 16_384;

    /** The number of waiting tasks from which the threads count as overloaded. */
    static final int CROWDED = 1_024;

    private static final long IDLE_SECONDS = 30;

    /** A task that is queued even if the queue is full, because its sender may hold locks. Each open call has at most three. */
    interface AlwaysQueued extends Runnable {}

    private GrpcExecutor() {}

    /** A new executor that reports no pressure. */
    public static ExecutorService create() {
        return create(() -> {});
    }

    /**
     * A new executor. When its queue is full the connection's own thread does the work, which slows that connection.
     *
     * @param crowded runs for each task that finds {@link #CROWDED} others waiting
     */
    public static ExecutorService create(Runnable crowded) {
        int threads = Math.max(MIN_THREADS, 2 * Runtime.getRuntime().availableProcessors());
        ThreadPoolExecutor executor =
                new ThreadPoolExecutor(
                        threads,
                        threads,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(),
                        DaemonThreads.numbered("millrace-grpc-"),
                        new ThreadPoolExecutor.DiscardPolicy()) {
                    @Override
                    public void execute(Runnable task) {
                        int waiting = getQueue().size();
                        if (waiting >= CROWDED) {
                            crowded.run();
                        }
                        if (waiting < QUEUE || task instanceof AlwaysQueued || isShutdown()) {
                            super.execute(task);
                        } else {
                            task.run();
                        }
                    }
                };
        executor.allowCoreThreadTimeOut(true);
        return executor;
    }
}
