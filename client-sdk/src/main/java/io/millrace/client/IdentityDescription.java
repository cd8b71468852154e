package io.millrace.client;

import io.millrace.common.auth.Callers;
import java.util.List;

/**
 * A user, certificate, token holder or group to which policies are attached.
 *
 * @param name the name: {@code user/NAME}, {@code certificate/NAME}, {@code oidc/ISSUER/NAME}, or {@code group/NAME}
 *     for all members of that group
 * @param policies the names of the attached policies
 * @param groups the names of the groups to which the identity belongs, without the {@code group/} prefix
 */
public record IdentityDescription(String name, List<String> policies, List<String> groups) {

    /**
     * Creates a description, copying the lists.
     *
     * @param name the name, such as {@code user/NAME}
     * @param policies the names of the attached policies
     * @param groups the names of the groups to which the identity belongs; a {@code group/} prefix is removed
     */
    public IdentityDescription {
        policies = List.copyOf(policies);
        groups = groups.stream()
                .map(group -> group.startsWith(Callers.GROUP) ? group.substring(Callers.GROUP.length()) : group)
                .toList();
    }
}
