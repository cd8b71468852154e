/** Keeps deleted streams for a while, and then purges them. */
@NullMarked
package io.millrace.controller.undelete;

import org.jspecify.annotations.NullMarked;
