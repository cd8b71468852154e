/** Finds the corrupt blocks of a replica, and replaces them with copies from other replicas. */
@NullMarked
package io.millrace.node.replica.repair;

import org.jspecify.annotations.NullMarked;
