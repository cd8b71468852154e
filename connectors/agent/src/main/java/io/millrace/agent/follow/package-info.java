/** Follows files through rotation, over the port {@link io.millrace.agent.follow.LogFiles}. */
@NullMarked
package io.millrace.agent.follow;

import org.jspecify.annotations.NullMarked;
