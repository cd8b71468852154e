/**
 * Deliveries: the records of a stream, written to directories and S3 stores, each exactly once. Begin with {@code DeliveryEngine}.
 */
@NullMarked
package io.millrace.delivery;

import org.jspecify.annotations.NullMarked;
