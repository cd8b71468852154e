/** The leading controller's work for transactions: requests, timeouts, ends in replica groups, and eviction. Pure. */
@NullMarked
package io.millrace.controller.transaction.live;

import org.jspecify.annotations.NullMarked;
