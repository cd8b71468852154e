/** One running replica: its state machine, its proposals, and what it knows of its leader. */
@NullMarked
package io.millrace.raft.replica;

import org.jspecify.annotations.NullMarked;
