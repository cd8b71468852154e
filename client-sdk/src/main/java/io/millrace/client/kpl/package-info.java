/**
 * Builds and unpacks aggregates, which hold multiple user records in one stored record, in the format that the Kinesis
 * Producer Library writes and the Kinesis Client Library reads. This package is for applications that write or fetch
 * records directly. {@link io.millrace.client.Producer} and {@link io.millrace.client.StreamReader} have built-in
 * support for aggregation.
 */
@NullMarked
package io.millrace.client.kpl;

import org.jspecify.annotations.NullMarked;
