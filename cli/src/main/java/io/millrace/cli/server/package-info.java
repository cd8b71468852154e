/** {@code millrace server}, {@code dev} and {@code config}, and the options of commands that use server settings. */
@NullMarked
package io.millrace.cli.server;

import org.jspecify.annotations.NullMarked;
