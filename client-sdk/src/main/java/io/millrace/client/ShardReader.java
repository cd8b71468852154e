package io.millrace.client;

import java.util.List;

/**
 * Reads one shard from any position, by subscription or by polling. At the end of a closed shard, the reader finishes
 * and reports the child shards. With {@link ReaderOptions#followingChildren}, it continues with the children instead. A
 * child with two parents is read only after both parents, provided that both descend from the first shard, so the order
 * of each partition key is preserved. Create instances with {@link MillraceClient#shardReader}.
 *
 * <p>The threading rules of {@link StreamReader} apply.
 */
public interface ShardReader extends StreamReader {

    /** {@return the ID of the shard with which reading started} */
    String shardId();

    /**
     * Returns the children of the first shard.
     *
     * @return the children; empty until the end of the shard has been received, and also if all records of the shard
     *     have expired
     */
    List<Child> children();

    /**
     * A child of a closed shard.
     *
     * @param shardId the ID of the child shard
     * @param parents the IDs of its parents: one after a split, or two after a merge
     */
    record Child(String shardId, List<String> parents) {

        /**
         * Creates a child, copying the parent IDs.
         *
         * @param shardId the ID of the child shard
         * @param parents the IDs of its parents: one after a split, or two after a merge
         */
        public Child {
            parents = List.copyOf(parents);
        }
    }
}
