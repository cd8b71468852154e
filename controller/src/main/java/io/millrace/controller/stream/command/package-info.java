/** Pure decisions about streams, their shards, and the definitions that read or own them. */
@NullMarked
package io.millrace.controller.stream.command;

import org.jspecify.annotations.NullMarked;
