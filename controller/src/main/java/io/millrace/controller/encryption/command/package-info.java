/** Pure decisions about the data keys of streams. */
@NullMarked
package io.millrace.controller.encryption.command;

import org.jspecify.annotations.NullMarked;
