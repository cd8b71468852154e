package io.millrace.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.HdrHistogram.Recorder;

/**
 * What one worker of the Kinesis Client Library asks of its lease table when nothing changes: it renews each lease three times in the failover
 * time, and looks at all leases once in two of them, as the versions 1 and 2 do; of version 3 only one worker looks.
 */
final class LeaseWorker implements AutoCloseable {

    static final String TABLE = "bench";

    /** The library's own number of renewals at a time. */
    private static final int AT_A_TIME = 5;

    private final SignedCalls calls;
    private final String url;
    private final String name;
    private final List<Lease> leases;
    private final ExecutorService threads = Executors.newFixedThreadPool(AT_A_TIME);
    private final ScheduledExecutorService beats = Executors.newSingleThreadScheduledExecutor();
    private final Recorder renewals;
    private List<? extends Future<?>> work = List.of();
    private volatile String failure = "";

    private static final class Lease {
        private final String key;
        private int counter;

        private Lease(int number) {
            key = String.format(Locale.ROOT, "shardId-%012d", number);
        }
    }

    /**
     * @param url of the server that it calls
     * @param renewals takes in how many nanoseconds each renewal took
     */
    LeaseWorker(SignedCalls calls, String url, String name, IntStream shards, Recorder renewals) {
        this.calls = calls;
        this.url = url;
        this.name = name;
        this.renewals = renewals;
        leases = shards.mapToObj(Lease::new).toList();
    }

    /** Creates its leases. */
    void create() throws InterruptedException {
        each(this::create);
    }

    /** Renews and looks without a pause until {@link #rest}. */
    void hurry() {
        work = List.of(beats.scheduleWithFixedDelay(
                () -> {
                    renew();
                    look();
                },
                0,
                1,
                TimeUnit.MILLISECONDS));
    }

    /**
     * Renews until {@link #rest}.
     *
     * @param place from 0 to 1, when in a round of renewals it begins: workers start at any time
     */
    void begin(int failoverSeconds, double place) {
        long millis = TimeUnit.SECONDS.toMillis(failoverSeconds);
        long first = (long) (place * millis / 3);
        work = List.of(
                beats.scheduleAtFixedRate(this::renew, first, millis / 3, TimeUnit.MILLISECONDS),
                beats.scheduleAtFixedRate(this::look, first + millis, 2 * millis, TimeUnit.MILLISECONDS));
    }

    /** Begins nothing more. Its leases stay its own, for nobody else wants them. */
    void rest() {
        work.forEach(one -> one.cancel(false));
    }

    /** Why a call has failed; empty when none has. */
    String failure() {
        return failure;
    }

    private void renew() {
        try {
            each(this::renew);
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }

    private void look() {
        try {
            calls.call(url, SignedCalls.Api.LEASE_TABLES, "Scan", "{\"TableName\": \"" + TABLE + "\"}");
        } catch (IOException e) {
            failure = String.valueOf(e.getMessage());
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }

    private interface Call {
        void of(Lease lease) throws IOException, InterruptedException;
    }

    private void each(Call call) throws InterruptedException {
        List<Callable<Lease>> tasks = new ArrayList<>();
        for (Lease lease : leases) {
            tasks.add(() -> {
                try {
                    call.of(lease);
                } catch (IOException e) {
                    failure = String.valueOf(e.getMessage());
                }
                return lease;
            });
        }
        List<Future<Lease>> done = threads.invokeAll(tasks);
        assert done.size() == leases.size();
    }

    private void create(Lease lease) throws IOException, InterruptedException {
        calls.call(url, SignedCalls.Api.LEASE_TABLES, "PutItem", """
                {"TableName": "%s", "Expected": {"leaseKey": {"Exists": false}}, "Item": {
                 "leaseKey": {"S": "%s"}, "leaseOwner": {"S": "%s"}, "leaseCounter": {"N": "0"}, "checkpoint": {"S": "TRIM_HORIZON"},
                 "checkpointSubSequenceNumber": {"N": "0"}, "ownerSwitchesSinceCheckpoint": {"N": "0"},
                 "startingHashKey": {"S": "0"}, "endingHashKey": {"S": "340282366920938463463374607431768211455"}}}
                """.formatted(TABLE, lease.key, name));
    }

    private void renew(Lease lease) throws IOException, InterruptedException {
        long begun = System.nanoTime();
        calls.call(url, SignedCalls.Api.LEASE_TABLES, "UpdateItem", """
                {"TableName": "%s", "Key": {"leaseKey": {"S": "%s"}},
                 "Expected": {"leaseCounter": {"Value": {"N": "%d"}}, "checkpointOwner": {"Exists": false}},
                 "AttributeUpdates": {"leaseCounter": {"Action": "PUT", "Value": {"N": "%d"}},
                  "throughputKBps": {"Action": "PUT", "Value": {"N": "0.25"}}}}
                """.formatted(
                        TABLE, lease.key, lease.counter, lease.counter + 1));
        lease.counter++;
        renewals.recordValue(System.nanoTime() - begun);
    }

    @Override
    public void close() {
        beats.shutdownNow();
        threads.shutdownNow();
    }
}
