package io.millrace.controller.group.session;

/**
 * A lease that a worker no longer has.
 *
 * @param token the lease
 * @param reason sentence for a person
 */
public record LostLease(LeaseEpoch token, String reason) {}
