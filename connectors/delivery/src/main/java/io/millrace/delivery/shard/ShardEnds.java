package io.millrace.delivery.shard;

import io.millrace.delivery.destination.Mark;
import io.millrace.objectstore.ObjectStore;
import java.util.Optional;

/**
 * The last commit of each shard that a server has finished or handed over. It is among the {@link Notes}, because a checkpoint
 * ends with its shard, which may expire before a child has looked at the table. Calls block.
 */
public record ShardEnds(ObjectStore bucket, Target target, String stream) {

    /** @param last empty if the shard has committed nothing to the present table */
    void note(int shard, Optional<Mark> last) {
        if (!hasAny()) {
            notes().write("", "");
        }
        notes().write("-" + shard, last.map(Mark::text).orElse(""));
    }

    /** Returns false if there is no such shard, which saves asking for each. */
    boolean hasAny() {
        return notes().exists("");
    }

    Optional<Mark> of(int shard) {
        return notes().read("-" + shard).filter(text -> !text.isEmpty()).map(Mark::parse);
    }

    /** Returns whether a shard has had a later commit than the one that left a position. */
    public boolean isLater(Mark position) {
        return of(position.shard()).filter(position::isBefore).isPresent();
    }

    private Notes notes() {
        return new Notes(bucket, target, stream, ".end");
    }
}
