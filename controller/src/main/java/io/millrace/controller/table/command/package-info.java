/** Decides the commands of lease tables. Pure. */
@NullMarked
package io.millrace.controller.table.command;

import org.jspecify.annotations.NullMarked;
