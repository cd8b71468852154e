/** Parses user input: durations, sizes, endpoints, shard IDs, start positions, and the lines of files. */
@NullMarked
package io.millrace.cli.input;

import org.jspecify.annotations.NullMarked;
