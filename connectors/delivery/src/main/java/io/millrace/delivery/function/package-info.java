/** Calls the functions that transform records. */
@NullMarked
package io.millrace.delivery.function;

import org.jspecify.annotations.NullMarked;
