/**
 * Replicated state of consumer groups: who may read which shard, and how far it was read. Immutable values and the rules that follow
 * from them; pure.
 */
@NullMarked
package io.millrace.controller.group.state;

import org.jspecify.annotations.NullMarked;
