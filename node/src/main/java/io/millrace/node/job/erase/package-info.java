/** Erases the records of keys from a stream, and forces their bytes off the disks of all replicas. */
@NullMarked
package io.millrace.node.job.erase;

import org.jspecify.annotations.NullMarked;
