/** Pure decisions about queues. */
@NullMarked
package io.millrace.controller.queue.command;

import org.jspecify.annotations.NullMarked;
