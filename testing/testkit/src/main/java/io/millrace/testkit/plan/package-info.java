/** Chooses the tests that a run of {@code .ci/run} has time for. */
@NullMarked
package io.millrace.testkit.plan;

import org.jspecify.annotations.NullMarked;
