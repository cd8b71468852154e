/**
 * Blocks that lie in the files of the Raft log: the {@link io.millrace.node.store.log.Place} that names one, the
 * {@link io.millrace.node.store.log.EntryFiles files} that the store keeps, and their reader.
 */
@NullMarked
package io.millrace.node.store.log;

import org.jspecify.annotations.NullMarked;
