package io.millrace.chaos.whole;

import io.millrace.testkit.Await;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The threads of some clients, and the resources that they use. One thread starts and closes them. */
final class Loops implements AutoCloseable {
    private final Journal journal;
    private final CountDownLatch stop = new CountDownLatch(1);
    private final List<Thread> threads = new ArrayList<>();
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();

    Loops(Journal journal) {
        this.journal = journal;
    }

    /** Closes the resource after the threads have ended, and before the resources that were added earlier. */
    <T extends AutoCloseable> T own(T resource) {
        resources.push(resource);
        return resource;
    }

    /** Repeats a step. An exception that leaves the step ends the loop and fails the history. */
    void repeat(String name, Duration pause, Runnable step) {
        Thread thread = new Thread(
                () -> {
                    try {
                        do {
                            step.run();
                        } while (!stop.await(pause.toMillis(), TimeUnit.MILLISECONDS));
                    } catch (InterruptedException | RuntimeException | AssertionError e) {
                        journal.fail(name, e);
                    }
                },
                name);
        thread.setDaemon(true);
        threads.add(thread);
        thread.start();
    }

    /** Lets each thread finish its step. */
    void stop() {
        stop.countDown();
        Await.until(
                "the clients have ended",
                Waits.LIMIT,
                () -> threads.stream().noneMatch(Thread::isAlive),
                () -> threads.stream().filter(Thread::isAlive).toList().toString());
    }

    @Override
    public void close() {
        resources.push(this::stop);
        while (!resources.isEmpty()) {
            try {
                resources.pop().close();
            } catch (Exception | AssertionError e) {
                journal.fail("closing", e);
            }
        }
    }
}
