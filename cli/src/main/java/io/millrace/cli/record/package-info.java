/** {@code millrace put}, {@code get} and {@code tail}: the commands that write and read records. */
@NullMarked
package io.millrace.cli.record;

import org.jspecify.annotations.NullMarked;
