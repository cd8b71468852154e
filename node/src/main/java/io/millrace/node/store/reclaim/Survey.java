package io.millrace.node.store.reclaim;

import java.io.IOException;
import java.util.Optional;
import org.rocksdb.RocksDBException;

/** Looks for one kind of work in a database. Within a round, it offers each file once, so that one that cannot be emptied stops no other. */
interface Survey {

    void beginRound();

    /** Returns the input of the next job, or empty if there is none now. */
    Optional<JobInput> next() throws IOException, RocksDBException;

    /** Says why work was left out in this round, as the predicate of a sentence. */
    default Optional<String> obstacle() {
        return Optional.empty();
    }
}
