/** Parquet and ORC files of JSON records. Its classes are loaded by deliveries alone that write such files. */
@NullMarked
package io.millrace.delivery.parquet;

import org.jspecify.annotations.NullMarked;
