package io.millrace.chaos.late;

import io.millrace.chaos.answers.Sent;
import io.millrace.chaos.answers.Told;
import java.util.concurrent.CompletableFuture;

/** The producer of one run of an application. A record's value is its ID as text. For one thread. */
interface Client extends AutoCloseable {

    /** Returns what the client tells about the record. The future never fails. */
    CompletableFuture<Told> send(Sent record);

    /** Waits until the client has told about all records, or until it gives up. */
    void flush();

    /** Ends the producer as a crash would, without waiting for anything. */
    @Override
    void close();

    /** A producer that also has transactions. Each method returns whether the client reported success. */
    interface Transactional extends Client {

        boolean init();

        boolean begin();

        boolean commit();

        boolean abort();
    }
}
