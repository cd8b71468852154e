/** Error codes, the exception that carries them, helpers for their messages, and the delay between retries. */
@NullMarked
package io.millrace.common.error;

import org.jspecify.annotations.NullMarked;
