/** The metrics of the replicas. */
@NullMarked
package io.millrace.raft.metrics;

import org.jspecify.annotations.NullMarked;
