/** Runs background jobs, and reports those that make no progress. */
@NullMarked
package io.millrace.common.job;

import org.jspecify.annotations.NullMarked;
