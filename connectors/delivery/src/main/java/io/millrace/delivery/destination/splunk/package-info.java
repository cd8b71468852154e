/** Delivers records to Splunk's HTTP Event Collector. */
@NullMarked
package io.millrace.delivery.destination.splunk;

import org.jspecify.annotations.NullMarked;
