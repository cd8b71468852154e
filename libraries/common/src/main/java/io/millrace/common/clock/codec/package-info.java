/** The cluster's time in messages between servers. */
@NullMarked
package io.millrace.common.clock.codec;

import org.jspecify.annotations.NullMarked;
