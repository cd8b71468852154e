/** Estimates the heap that the metadata takes, and keeps it within a budget. */
@NullMarked
package io.millrace.controller.memory;

import org.jspecify.annotations.NullMarked;
