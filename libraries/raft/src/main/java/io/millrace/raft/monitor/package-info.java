/** Background work that watches the replicas of a host and purges their logs. */
@NullMarked
package io.millrace.raft.monitor;

import org.jspecify.annotations.NullMarked;
