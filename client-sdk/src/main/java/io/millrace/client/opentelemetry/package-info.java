/**
 * Carries OpenTelemetry's trace context through records. This package requires the optional dependency
 * {@code io.opentelemetry:opentelemetry-api}.
 */
@NullMarked
package io.millrace.client.opentelemetry;

import org.jspecify.annotations.NullMarked;
