/** Loads records into PostgreSQL tables. */
@NullMarked
package io.millrace.delivery.destination.postgres;

import org.jspecify.annotations.NullMarked;
