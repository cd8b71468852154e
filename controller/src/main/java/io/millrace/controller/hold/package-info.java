/** The holds with which deliveries and functions keep the records that they have not read from expiring. */
@NullMarked
package io.millrace.controller.hold;

import org.jspecify.annotations.NullMarked;
