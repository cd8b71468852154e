/**
 * The storage of a replica group, which handles bytes and keys, not their meaning. Blocks stay in the Raft log's files until they are sorted
 * into packs, and one RocksDB database has the place of each. {@link io.millrace.node.store.GroupStore} joins the packages below, of
 * which each knows only those before it: {@code files}, {@code log}, {@code pack}, {@code index}, and then {@code reclaim} and
 * {@code transfer}. docs/internals/storage.md explains the life of a block, the locks and what a crash leaves.
 */
@NullMarked
package io.millrace.node.store;

import org.jspecify.annotations.NullMarked;
