/** The conditions by which the command line and the console find records. */
@NullMarked
package io.millrace.formats.search;

import org.jspecify.annotations.NullMarked;
