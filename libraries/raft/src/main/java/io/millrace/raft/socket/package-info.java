/** The sockets on which leaders send entries. Each belongs to one replica group and follower, so its threads may block. */
@NullMarked
package io.millrace.raft.socket;

import org.jspecify.annotations.NullMarked;
