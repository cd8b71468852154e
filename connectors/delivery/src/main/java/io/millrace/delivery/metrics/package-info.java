/** What deliveries count. */
@NullMarked
package io.millrace.delivery.metrics;

import org.jspecify.annotations.NullMarked;
