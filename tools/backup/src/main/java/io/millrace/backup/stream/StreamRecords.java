package io.millrace.backup.stream;

import java.io.IOException;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.ToLongFunction;

/** The committed records of one stream in a backup. Different shards may be read at once, but not during {@link #prepare}. */
interface StreamRecords {

    /** Opens the records of a stream for as long as they are used. */
    @FunctionalInterface
    interface Opener {
        void open(BackedUpStream stream, StreamErasures erasures, User user) throws IOException;
    }

    /** Reads open records. */
    @FunctionalInterface
    interface User {
        void use(StreamRecords records) throws IOException;
    }

    /** Returns the shards by number. */
    List<SourceShard> shards();

    /** Fails if an object that is still to be read is missing, unless that is accepted. */
    void requireObjects(ToLongFunction<SourceShard> positions);

    /**
     * Makes sure that at least one of some shards can be read, and returns those that can.
     *
     * @param due shards that have not reached their ends
     * @param positions the offset that each shard of the stream has reached
     */
    List<SourceShard> prepare(List<SourceShard> due, ToLongFunction<SourceShard> positions) throws IOException;

    /**
     * Reads a shard from the position of the pages on, until it ends or needs a file that is not present.
     *
     * @param progress gets the size of each finished part
     */
    void read(SourceShard shard, ImportPages pages, LongConsumer progress);

    /** Returns the number of offsets read so far whose records an operator had given up before the backup. */
    long givenUpOffsets();

    long fetchedBytes();
}
