/** Maps the buckets of deliveries to object stores. Only the places that the operator has configured are ever contacted. */
@NullMarked
package io.millrace.delivery.sink;

import org.jspecify.annotations.NullMarked;
