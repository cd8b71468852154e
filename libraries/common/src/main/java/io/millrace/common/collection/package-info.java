/** Immutable maps that share structure between versions, and many changes to them at once. */
@NullMarked
package io.millrace.common.collection;

import org.jspecify.annotations.NullMarked;
