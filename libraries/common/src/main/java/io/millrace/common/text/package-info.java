/** Text as people write and save it: its encoding, durations, sizes and mistyped names. */
@NullMarked
package io.millrace.common.text;

import org.jspecify.annotations.NullMarked;
