/** Pure decisions about definitions, such as deliveries and functions. */
@NullMarked
package io.millrace.controller.delivery.command;

import org.jspecify.annotations.NullMarked;
