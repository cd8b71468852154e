/** Gathers the writes of lease tables into log entries. Pure. */
@NullMarked
package io.millrace.controller.table.live;

import org.jspecify.annotations.NullMarked;
