/** Cuts bytes into records and converts them. Pure. */
@NullMarked
package io.millrace.agent.record;

import org.jspecify.annotations.NullMarked;
