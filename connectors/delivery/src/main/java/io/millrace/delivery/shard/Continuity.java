package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.delivery.destination.Mark;
import java.util.List;
import java.util.Optional;

/** Keeps the commits of one shard from leaving a hole in a destination that has lost earlier ones. Thread-safe. */
interface Continuity {

    /** For a destination that keeps no positions. */
    Continuity UNCHECKED = Optional::empty;

    /** Returns the positions that the next commit must find, or empty if none are kept. It may block, and fail as a commit does. */
    Optional<List<Mark>> required();

    /** Compares with the destination now, so that {@link #required} knows of any loss. It may block, and fail as a commit does. */
    default void refresh() {}

    /** Says that the destination has everything up to a record. It does not block. */
    default void committed(ConsumerRecord last) {}

    /** Says that a commit has not found what it requires. It does not block. */
    default void rejected() {}
}
