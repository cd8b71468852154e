/** Pure decisions about following a source, promotions and demotions. */
@NullMarked
package io.millrace.controller.mirror.command;

import org.jspecify.annotations.NullMarked;
