/**
 * The one conversion from the values of records to those of columns, which deliveries and SQL share (ADR 0116).
 *
 * <p>Every format is read into a tree of Jackson's nodes. Where a schema says what a value is, its node keeps that type: bytes, a
 * decimal, a float, a {@code TimeValue} or a {@code Symbol}. {@code Envelopes} finds the row in the tree, and {@code Conversions}
 * gives each column a Java value, which a destination only has to encode.
 */
@NullMarked
package io.millrace.formats.value;

import org.jspecify.annotations.NullMarked;
