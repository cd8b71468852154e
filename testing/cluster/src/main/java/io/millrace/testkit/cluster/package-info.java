/** Real servers for tests, in the test's JVM or as processes. */
@NullMarked
package io.millrace.testkit.cluster;

import org.jspecify.annotations.NullMarked;
