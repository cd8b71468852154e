/** Passes each command of the metadata log to the feature that decides it. Pure. */
@NullMarked
package io.millrace.controller.log.command;

import org.jspecify.annotations.NullMarked;
