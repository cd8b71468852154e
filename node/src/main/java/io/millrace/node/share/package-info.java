/** Share groups on the leader of a partition: their calls, the writing of their progress, and their dead letters (ADR 0132). */
@NullMarked
package io.millrace.node.share;

import org.jspecify.annotations.NullMarked;
