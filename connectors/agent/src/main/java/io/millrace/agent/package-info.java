/** The agent: follows log files and puts their lines into streams. Begin with {@link io.millrace.agent.Agent} and {@link io.millrace.agent.flow.Flow}. */
@NullMarked
package io.millrace.agent;

import org.jspecify.annotations.NullMarked;
