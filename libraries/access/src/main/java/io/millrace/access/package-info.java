/**
 * What policies are about here: {@link io.millrace.access.Actions} knows which permissions a call of the public API needs, and
 * {@link io.millrace.access.BuiltInPolicy} has those that most users need. Whether a principal has them is decided in
 * {@link io.millrace.access.policy}.
 */
@NullMarked
package io.millrace.access;

import org.jspecify.annotations.NullMarked;
