package io.millrace.agent.config;

/** A configuration that cannot be used. The message names the member, what is wrong with it, and what to write. */
public final class AgentConfigException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public AgentConfigException(String message) {
        super(message);
    }
}
