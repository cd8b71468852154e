/** Counts the bytes that the jobs of a store read, write and keep. */
@NullMarked
package io.millrace.bench.storage;

import org.jspecify.annotations.NullMarked;
