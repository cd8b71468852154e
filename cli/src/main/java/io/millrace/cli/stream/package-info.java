/** {@code millrace stream}: creates, describes, reshards and deletes streams. */
@NullMarked
package io.millrace.cli.stream;

import org.jspecify.annotations.NullMarked;
