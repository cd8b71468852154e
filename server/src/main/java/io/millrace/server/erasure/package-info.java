/** Erases records from what deliveries and functions have stored. */
@NullMarked
package io.millrace.server.erasure;

import org.jspecify.annotations.NullMarked;
