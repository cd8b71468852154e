/** The calls, reports and metrics of mirror streams. */
@NullMarked
package io.millrace.controller.mirror;

import org.jspecify.annotations.NullMarked;
