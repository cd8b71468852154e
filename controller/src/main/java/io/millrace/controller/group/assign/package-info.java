/** Which worker gets which lease; pure. */
@NullMarked
package io.millrace.controller.group.assign;

import org.jspecify.annotations.NullMarked;
