/** The metadata log: its state machine, its snapshots, and the proposal of commands by the leader. */
@NullMarked
package io.millrace.controller.log;

import org.jspecify.annotations.NullMarked;
