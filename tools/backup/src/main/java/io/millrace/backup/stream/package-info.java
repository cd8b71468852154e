/** Restores one stream from a backup into a running cluster. Start with {@link io.millrace.backup.stream.StreamRestore}. */
@NullMarked
package io.millrace.backup.stream;

import org.jspecify.annotations.NullMarked;
