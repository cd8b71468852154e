/** Decides which origins a stream remembers. */
@NullMarked
package io.millrace.controller.origin.command;

import org.jspecify.annotations.NullMarked;
