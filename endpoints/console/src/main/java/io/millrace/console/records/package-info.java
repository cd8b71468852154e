/** Searching the records of a stream, by time, key and text, a bounded part at a time. */
@NullMarked
package io.millrace.console.records;

import org.jspecify.annotations.NullMarked;
