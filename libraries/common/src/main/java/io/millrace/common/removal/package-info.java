/** Decides when records may be removed (ADR 0114). */
@NullMarked
package io.millrace.common.removal;

import org.jspecify.annotations.NullMarked;
