/**
 * The storage of a replica group. Blocks stay in the Raft log's files, which the store keeps as hard links,
 * until {@code Packer} sorts them into packs. One RocksDB database per group
 * holds the location of each block and the state rows, written in one batch per log entry. It holds a whole block only if the block was
 * repaired, moved out of a mostly expired log file, or written without a location, as earlier versions did. This package handles bytes and
 * keys, not their meaning. Start with {@link io.millrace.node.store.GroupStore}.
 */
@NullMarked
package io.millrace.node.store;

import org.jspecify.annotations.NullMarked;
