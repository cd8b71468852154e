/** Ends the holds of backups that were abandoned, or that would fill a disk. */
@NullMarked
package io.millrace.node.job.hold;

import org.jspecify.annotations.NullMarked;
