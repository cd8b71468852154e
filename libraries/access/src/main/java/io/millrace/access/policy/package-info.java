/**
 * Policies in the language of AWS IAM: {@link io.millrace.access.policy.PolicyDocument} reads and compiles one,
 * {@link io.millrace.access.policy.PolicyEvaluator} decides a request by some, {@link io.millrace.access.policy.PolicyEngine} does so
 * for all principals and remembers. Nothing in here does I/O or has a clock: the time of a request is one of its context keys.
 *
 * <p>The rules are those of the IAM User Guide (Policy evaluation logic; JSON policy element reference). Where it leaves a choice, the
 * class that decides says which one was taken.
 */
@NullMarked
package io.millrace.access.policy;

import org.jspecify.annotations.NullMarked;
