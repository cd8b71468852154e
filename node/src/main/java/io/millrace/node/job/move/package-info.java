/** The steps with which the leaders of replica groups move shards (ADR 0101). */
@NullMarked
package io.millrace.node.job.move;

import org.jspecify.annotations.NullMarked;
