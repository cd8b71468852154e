/**
 * RocksDB and its rows: where each block lies, and the replicated state. {@link io.millrace.node.store.index.DatabaseGuard} hands out the
 * open database, and whoever changes the row of a block holds the {@link io.millrace.node.store.index.ApplyLock}.
 */
@NullMarked
package io.millrace.node.store.index;

import org.jspecify.annotations.NullMarked;
