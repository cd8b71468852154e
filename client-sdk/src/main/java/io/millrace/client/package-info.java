/**
 * The Millrace SDK for Java. Start with {@link io.millrace.client.MillraceClient}, which creates producers, readers
 * and consumer groups. Method signatures use only JDK types and value types from {@code io.millrace.common}. Rejected
 * requests are reported as {@link io.millrace.common.error.MillraceException}.
 */
@NullMarked
package io.millrace.client;

import org.jspecify.annotations.NullMarked;
