/** The calls of lease tables. */
@NullMarked
package io.millrace.controller.table;

import org.jspecify.annotations.NullMarked;
