/** The origins of streams into which records were copied. */
@NullMarked
package io.millrace.controller.origin;

import org.jspecify.annotations.NullMarked;
