/** The agent's ports on the file system. */
@NullMarked
package io.millrace.agent.disk;

import org.jspecify.annotations.NullMarked;
