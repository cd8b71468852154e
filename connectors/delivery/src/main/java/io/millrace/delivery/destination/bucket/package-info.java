/** Delivers records as objects in a bucket. */
@NullMarked
package io.millrace.delivery.destination.bucket;

import org.jspecify.annotations.NullMarked;
