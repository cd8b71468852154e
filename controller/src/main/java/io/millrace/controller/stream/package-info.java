/** The administration of streams, and their automatic scaling. */
@NullMarked
package io.millrace.controller.stream;

import org.jspecify.annotations.NullMarked;
