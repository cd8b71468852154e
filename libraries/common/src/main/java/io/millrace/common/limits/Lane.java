package io.millrace.common.limits;

/**
 * Whose work something is. Applications behind one proxy, or on one machine, often differ only in what they ask for.
 *
 * @param client who asks, such as an address or an identity
 * @param target what the work is about, such as a subject or a stream
 */
public record Lane(String client, String target) {}
