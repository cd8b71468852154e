/** Pure decisions about topics. */
@NullMarked
package io.millrace.controller.topic.command;

import org.jspecify.annotations.NullMarked;
