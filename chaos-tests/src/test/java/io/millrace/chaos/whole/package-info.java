/** One history in which all features run together on server processes, under faults. */
@NullMarked
package io.millrace.chaos.whole;

import org.jspecify.annotations.NullMarked;
