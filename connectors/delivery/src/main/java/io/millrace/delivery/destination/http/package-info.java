/** Delivers records to an HTTP endpoint, with the protocol of Amazon Data Firehose. */
@NullMarked
package io.millrace.delivery.destination.http;

import org.jspecify.annotations.NullMarked;
