/** Defines the interface that an application implements for client-side encryption of payloads. */
@NullMarked
package io.millrace.client.crypto;

import org.jspecify.annotations.NullMarked;
