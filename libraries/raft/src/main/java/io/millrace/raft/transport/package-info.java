/** The Ratis server, the checks on its port, and calls to other members. */
@NullMarked
package io.millrace.raft.transport;

import org.jspecify.annotations.NullMarked;
