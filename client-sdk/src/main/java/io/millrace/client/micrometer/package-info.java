/**
 * Reports client metrics to Micrometer. This package requires the optional dependency
 * {@code io.micrometer:micrometer-core}.
 */
@NullMarked
package io.millrace.client.micrometer;

import org.jspecify.annotations.NullMarked;
