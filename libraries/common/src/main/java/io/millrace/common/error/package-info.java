/** The one table of errors, the exception that carries it, and what its messages quote. */
@NullMarked
package io.millrace.common.error;

import org.jspecify.annotations.NullMarked;
