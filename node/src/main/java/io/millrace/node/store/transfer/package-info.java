/**
 * Copies of a whole store: {@link io.millrace.node.store.transfer.CheckpointFiles} makes and stages checkpoints, and
 * {@link io.millrace.node.store.transfer.StoreReuse} lets a receiver download only what it lacks. Nothing here changes the live store.
 */
@NullMarked
package io.millrace.node.store.transfer;

import org.jspecify.annotations.NullMarked;
