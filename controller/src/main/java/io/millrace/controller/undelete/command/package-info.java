/** Pure decisions about deleted streams. */
@NullMarked
package io.millrace.controller.undelete.command;

import org.jspecify.annotations.NullMarked;
