/** The definitions of deliveries and functions, and the reports of their workers. */
@NullMarked
package io.millrace.controller.delivery;

import org.jspecify.annotations.NullMarked;
