/** The progress of a share group in one partition, and the rules by which its consumers change it (ADR 0132). It is pure. */
@NullMarked
package io.millrace.node.sharestate;

import org.jspecify.annotations.NullMarked;
