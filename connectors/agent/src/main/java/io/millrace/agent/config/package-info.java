/** The agent's configuration, in the form of Amazon Kinesis Agent. */
@NullMarked
package io.millrace.agent.config;

import org.jspecify.annotations.NullMarked;
