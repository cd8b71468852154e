/** Asks nodes for the ends of shards and for the offsets of times, by which groups start and are reset. */
@NullMarked
package io.millrace.controller.position;

import org.jspecify.annotations.NullMarked;
