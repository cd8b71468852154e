/**
 * Lease tables: where applications of the Kinesis Client Library keep who reads which shard. Part of the coordination state; pure.
 * Open {@link io.millrace.controller.table.state.LeaseTables} first.
 */
@NullMarked
package io.millrace.controller.table.state;

import org.jspecify.annotations.NullMarked;
