/**
 * A data group's replica on this node. {@link io.millrace.node.replica.RocksGroupReplica} joins the packages {@code state},
 * {@code read} and {@code repair}, each of which knows only those before it.
 */
@NullMarked
package io.millrace.node.replica;

import org.jspecify.annotations.NullMarked;
