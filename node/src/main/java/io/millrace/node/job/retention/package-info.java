/** Leaders forget what is older than a stream's retention. */
@NullMarked
package io.millrace.node.job.retention;

import org.jspecify.annotations.NullMarked;
