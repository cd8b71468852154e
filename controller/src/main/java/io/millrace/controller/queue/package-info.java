/** The definitions of queues. */
@NullMarked
package io.millrace.controller.queue;

import org.jspecify.annotations.NullMarked;
