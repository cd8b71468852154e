/** What the commands of the log do to the shards of a group. Every replica decides the same. */
@NullMarked
package io.millrace.node.replica.state;

import org.jspecify.annotations.NullMarked;
