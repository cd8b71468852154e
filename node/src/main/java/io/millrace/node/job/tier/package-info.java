/** Uploads, evicts, checks and deletes tiered records. */
@NullMarked
package io.millrace.node.job.tier;

import org.jspecify.annotations.NullMarked;
