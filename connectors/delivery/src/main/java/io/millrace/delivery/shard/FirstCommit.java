package io.millrace.delivery.shard;

import io.millrace.delivery.destination.Mark;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What precedes the first commit of a shard to a table. It is among the {@link Notes} before that commit, because a table that has lost
 * all commits of a shard looks like a new one, and nothing else says where the commits of a closed shard have ended.
 *
 * @param origin the last record of the shard that went to an earlier table
 * @param ancestors the positions that show that the table has all of the shard's ancestors
 */
record FirstCommit(Optional<Mark> origin, List<Mark> ancestors) {

    /** Reads the result of {@link #text}. The origin is the mark of the shard itself. */
    static FirstCommit parse(int shard, String text) {
        List<Mark> marks = text.lines().map(Mark::parse).toList();
        return new FirstCommit(
                marks.stream().filter(it -> it.shard() == shard).findFirst(),
                marks.stream().filter(it -> it.shard() != shard).toList());
    }

    String text() {
        return Stream.concat(origin.stream(), ancestors.stream())
                .map(mark -> mark.text() + "\n")
                .collect(Collectors.joining());
    }
}
