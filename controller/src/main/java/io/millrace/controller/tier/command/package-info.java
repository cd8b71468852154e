/** Pure decisions about tiered storage. */
@NullMarked
package io.millrace.controller.tier.command;

import org.jspecify.annotations.NullMarked;
