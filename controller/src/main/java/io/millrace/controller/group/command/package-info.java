/** What changes the state of consumer groups: pure functions of state, metadata, stamp and command. */
@NullMarked
package io.millrace.controller.group.command;

import org.jspecify.annotations.NullMarked;
