/** Removes selected records from the blocks of a shard, for the cleaner and for erasure. */
@NullMarked
package io.millrace.node.job.rewrite;

import org.jspecify.annotations.NullMarked;
