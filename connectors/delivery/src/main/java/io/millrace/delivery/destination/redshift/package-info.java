/** Loads objects from S3 into Amazon Redshift. */
@NullMarked
package io.millrace.delivery.destination.redshift;

import org.jspecify.annotations.NullMarked;
