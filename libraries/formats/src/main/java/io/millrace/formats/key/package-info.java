/** Reads, prints, compares and places the keys of records for the command line and the console. */
@NullMarked
package io.millrace.formats.key;

import org.jspecify.annotations.NullMarked;
