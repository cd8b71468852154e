/** How a replica enters and leaves its group. */
@NullMarked
package io.millrace.raft.member;

import org.jspecify.annotations.NullMarked;
