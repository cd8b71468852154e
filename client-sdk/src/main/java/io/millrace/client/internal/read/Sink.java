package io.millrace.client.internal.read;

import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.ChildShard;
import io.millrace.proto.api.v1.GetRecordsResponse;
import io.millrace.proto.api.v1.OffsetRange;
import java.time.Duration;
import java.util.List;

/** What takes the work of sources. Called from gRPC's and timer threads; must not block. */
interface Sink {

    /** Takes a chunk. A source gives its chunks in order. */
    void chunk(Chunk chunk);

    /** True when a source may ask for more; else it is resumed later. */
    boolean hasRoom(ShardSource source);

    /** The source has given everything. */
    void ended(ShardSource source, List<ChildShard> children);

    /** The source cannot go on. */
    void failed(ShardSource source, MillraceException failure);

    /** Many reads in a row have failed. The source holds its lock, and may go on trying. */
    default void retrying(MillraceException failure) {}

    /** Returns how long the next poll may wait for a record. */
    default Duration pollWait(Duration configured) {
        return configured;
    }

    /** A polling source has learned the offset at which it starts. */
    default void positioned(long offset) {}

    /** A polling source is about to pass these offsets, which hold no records. */
    default void gaps(List<OffsetRange> gaps) {}

    /** A polling source has passed on the chunks of a response. Unlike for chunks, it does not hold its lock. */
    default void pageReceived(GetRecordsResponse page) {}
}
