/**
 * Queries in the language of jq 1.6, with limits of steps, memory and depth. Pure: the same query and document always give the same results or the
 * same failure, so a delivery that writes a range again puts each record where it was.
 *
 * <p>Libraries for jq allocate and loop where a caller cannot count, and that is why this interpreter exists. Its rule: whatever takes time or
 * memory in proportion to a value tells the {@link io.millrace.query.Budget} first.
 */
@NullMarked
package io.millrace.query;

import org.jspecify.annotations.NullMarked;
