/** The objects of tiered storage: their format, their owner, and how readers get them. */
@NullMarked
package io.millrace.node.tier;

import org.jspecify.annotations.NullMarked;
