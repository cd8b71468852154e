package io.millrace.chaos.late;

import io.millrace.chaos.answers.Answer;
import io.millrace.chaos.answers.Sent;
import io.millrace.chaos.answers.Told;
import io.millrace.chaos.container.ClientThreads;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Writes bursts of records, and notes what it is told. It restarts often, and each run has a new producer with keys of its own.
 * For one thread.
 */
final class Application {

    /** What an application's client promises. */
    enum Mode {
        AT_LEAST_ONCE,
        IDEMPOTENT,
        /** Each burst is a transaction. */
        TRANSACTIONAL
    }

    private static final int MAX_BURST = 12;
    private static final int MAX_SHORT_RUN = 3;

    /** Some producers must outlive a topic. */
    private static final int LONG_RUN = 20;

    private final String name;
    private final Mode mode;
    private final List<String> streams;
    private final Supplier<Client> clients;
    private final Journal journal;
    private final SplittableRandom random;
    private int run;

    Application(
            String name,
            Mode mode,
            List<String> streams,
            Supplier<Client> clients,
            Journal journal,
            SplittableRandom random) {
        this.name = name;
        this.mode = mode;
        this.streams = streams;
        this.clients = clients;
        this.journal = journal;
        this.random = random;
    }

    String name() {
        return name;
    }

    /** Returns the event that counts what it has stored for certain. */
    String successes() {
        return name + " " + (mode == Mode.TRANSACTIONAL ? Told.COMMITTED : Told.ACKNOWLEDGED);
    }

    String starts() {
        return name + " started";
    }

    void run(ClientThreads threads) {
        while (threads.goOnAfter(random.nextInt(100))) {
            run++;
            journal.count(starts());
            int bursts = random.nextInt(6) == 0 ? LONG_RUN : 1 + random.nextInt(MAX_SHORT_RUN);
            try (Client client = clients.get()) {
                boolean usable = mode != Mode.TRANSACTIONAL || ((Client.Transactional) client).init();
                for (int i = 0; usable && i < bursts && threads.goOnAfter(random.nextInt(60)); i++) {
                    usable = mode == Mode.TRANSACTIONAL
                            ? transact((Client.Transactional) client, threads)
                            : write(client, threads);
                }
            }
        }
    }

    private boolean write(Client client, ClientThreads threads) {
        Map<Sent, CompletableFuture<Told>> burst = sendBurst(client, threads);
        client.flush();
        burst.forEach((record, told) ->
                journal.add(new Answer(name, mode == Mode.IDEMPOTENT, List.of(record), told.getNow(Told.IN_DOUBT))));
        return true;
    }

    /** Commits most transactions, aborts some and abandons a few. Returns whether the producer can begin another. */
    private boolean transact(Client.Transactional client, ClientThreads threads) {
        if (!client.begin()) {
            return false;
        }
        List<Sent> records = new ArrayList<>();
        sendBurst(client, threads).forEach((record, told) -> {
            // A record that the client refuses to take does not become a part of the transaction.
            if (told.getNow(Told.IN_DOUBT) == Told.REJECTED) {
                journal.add(new Answer(name, true, List.of(record), Told.REJECTED));
            } else {
                records.add(record);
            }
        });
        int choice = random.nextInt(20);
        boolean commits = choice > 6;
        boolean committed = commits && client.commit();
        boolean usable = committed || (choice > 0 && client.abort());
        Told told = committed ? Told.COMMITTED : commits && !usable ? Told.IN_DOUBT : Told.ABORTED;
        journal.add(new Answer(name, true, records, told));
        return usable;
    }

    /** Writes to one or two partitions, so that each gets several batches in quick succession. */
    private Map<Sent, CompletableFuture<Told>> sendBurst(Client client, ClientThreads threads) {
        Map<Sent, CompletableFuture<Told>> burst = new LinkedHashMap<>();
        int[] places = random.ints(2, 0, streams.size() * Streams.PARTITIONS).toArray();
        int size = 1 + random.nextInt(MAX_BURST);
        do {
            int place = places[random.nextInt(places.length)];
            String stream = streams.get(place / Streams.PARTITIONS);
            int partition = place % Streams.PARTITIONS;
            Sent record = journal.newRecord(stream, partition, name + "/" + run + "/" + stream + "/" + partition);
            burst.put(record, client.send(record));
        } while (threads.goOnAfter(random.nextInt(8)) && burst.size() < size);
        return burst;
    }
}
