/**
 * The resources and permissions that policies refer to. {@link io.millrace.access.service} declares the permissions that each
 * call requires, and {@link io.millrace.access.BuiltInPolicy} grants those that most users need. Policies are evaluated in
 * {@link io.millrace.access.policy}.
 */
@NullMarked
package io.millrace.access;

import org.jspecify.annotations.NullMarked;
