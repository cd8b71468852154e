/** The cleaner, which removes the superseded records of compacted streams on their leaders. */
@NullMarked
package io.millrace.node.job.clean;

import org.jspecify.annotations.NullMarked;
