/** The files of a group's log, which are read and checked without a running Ratis. */
@NullMarked
package io.millrace.raft.log;

import org.jspecify.annotations.NullMarked;
