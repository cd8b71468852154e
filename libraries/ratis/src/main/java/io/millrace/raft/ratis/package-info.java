/** What the patches of Ratis call, and the check that they are in use. See docs/internals/ratis.md. */
@NullMarked
package io.millrace.raft.ratis;

import org.jspecify.annotations.NullMarked;
