package io.millrace.agent.config;

/**
 * What logs, metrics and commands call a flow.
 *
 * @param source a file pattern, or a broker's URL followed by a topic filter; it never contains a password
 */
public record Route(String source, String stream) {}
