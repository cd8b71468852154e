/** Decides which records an erasure covers, wherever they are (ADR 0084). */
@NullMarked
package io.millrace.common.erasure;

import org.jspecify.annotations.NullMarked;
