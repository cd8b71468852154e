/** Runs the coordinators on their thread, with their periodic work and their metrics. */
@NullMarked
package io.millrace.controller.coordination.job;

import org.jspecify.annotations.NullMarked;
