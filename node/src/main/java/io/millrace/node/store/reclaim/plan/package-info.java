/** Decides which files are packed, rewritten or merged. It is pure: callers supply the facts, the time and the free space. */
@NullMarked
package io.millrace.node.store.reclaim.plan;

import org.jspecify.annotations.NullMarked;
