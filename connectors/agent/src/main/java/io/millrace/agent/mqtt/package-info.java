/** Flows that subscribe to an MQTT broker, and acknowledge each message after it is stored. */
@NullMarked
package io.millrace.agent.mqtt;

import org.jspecify.annotations.NullMarked;
