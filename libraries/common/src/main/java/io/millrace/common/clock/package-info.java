/** The time that a cluster goes by: which of its servers' clocks is followed, and when. Pure. */
@NullMarked
package io.millrace.common.clock;

import org.jspecify.annotations.NullMarked;
