/** {@code millrace delivery} and {@code schema}: deliveries and the schemas of their Parquet files. */
@NullMarked
package io.millrace.cli.delivery;

import org.jspecify.annotations.NullMarked;
