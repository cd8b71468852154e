/** {@code millrace cluster}, {@code node}, {@code health}, {@code limits} and {@code plan}: the commands for operators. */
@NullMarked
package io.millrace.cli.cluster;

import org.jspecify.annotations.NullMarked;
