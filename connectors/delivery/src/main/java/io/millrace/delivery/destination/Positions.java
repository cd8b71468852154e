package io.millrace.delivery.destination;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * How far a table has the records of a delivery. The positions are committed together with the rows, and so are lost with them.
 *
 * @param identity stays the same when commits are lost, and changes when a user replaces what holds the positions
 * @param byShard the last record, by the number of its shard
 * @param dropped the expired shards whose positions the table has removed on purpose
 * @param retries the number of the last {@link io.millrace.delivery.format.RetryCommit}, or 0
 */
public record Positions(String identity, Map<Integer, Mark> byShard, Set<Integer> dropped, long retries) {

    /** Creates positions without dropped shards and retries. */
    public Positions(String identity, Map<Integer, Mark> byShard) {
        this(identity, byShard, Set.of(), 0);
    }

    public Optional<Mark> of(int shard) {
        return Optional.ofNullable(byShard.get(shard));
    }

    /** Returns whether the table has come as far as each of some records. */
    public boolean reach(List<Mark> marks) {
        return marks.stream()
                .allMatch(mark ->
                        of(mark.shard()).filter(it -> !it.isBefore(mark)).isPresent());
    }

    /** Throws {@link TableException.Behind} unless the table has come as far as each of some records. */
    public void require(List<Mark> marks) {
        if (!reach(marks)) {
            throw new TableException.Behind();
        }
    }
}
