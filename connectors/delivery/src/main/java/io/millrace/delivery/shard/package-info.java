/** One shard of a delivery: its records are gathered into ranges, and each range is written exactly once. */
@NullMarked
package io.millrace.delivery.shard;

import org.jspecify.annotations.NullMarked;
