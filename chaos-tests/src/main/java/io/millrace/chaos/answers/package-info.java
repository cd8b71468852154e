/**
 * Compares what applications were told with what readers get. The code is pure, and knows nothing of the product. All times are
 * readings of one monotonic clock.
 */
@NullMarked
package io.millrace.chaos.answers;

import org.jspecify.annotations.NullMarked;
