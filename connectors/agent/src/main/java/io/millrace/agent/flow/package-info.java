/** One flow: what is read, kept and sent, in which order, over the ports {@link io.millrace.agent.flow.Journal} and {@link io.millrace.client.BatchProducer}. */
@NullMarked
package io.millrace.agent.flow;

import org.jspecify.annotations.NullMarked;
