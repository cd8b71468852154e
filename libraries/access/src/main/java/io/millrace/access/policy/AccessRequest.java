package io.millrace.access.policy;

import java.util.List;

/**
 * May somebody do something to something?
 *
 * @param principal who asks
 * @param action what for, such as {@code kinesis:PutRecord}
 * @param resources names of the one thing that the action touches, at least one. Some actions are known by {@code *} alone in the
 *     service authorization reference, though they touch a stream: they come with both names, and a policy may use either
 * @param context asked only for keys that a policy reads
 * @param acl what only ACLs see of the request
 */
public record AccessRequest(
        Principal principal, String action, List<String> resources, RequestContext context, AclView acl) {

    /**
     * What ACLs see of a request besides its principal and resource.
     *
     * @param action the action whose Kafka operation the request needs
     * @param accessKeyId the caller's access key, or empty
     * @param subject the subject of the caller's certificate, or empty
     * @param exactSubject whether an ACL with only a common name must match the whole subject too
     */
    public record AclView(String action, String accessKeyId, String subject, boolean exactSubject) {}

    public AccessRequest(Principal principal, String action, List<String> resources, RequestContext context) {
        this(principal, action, resources, context, new AclView(action, "", "", false));
    }

    public AccessRequest {
        resources = List.copyOf(resources);
        if (resources.isEmpty()) {
            throw new IllegalArgumentException(action + " has no resource; use '*' for no particular resource");
        }
    }

    /** Values of a condition key; those of the principal cannot be given by the context. */
    List<String> valuesOf(String key) {
        List<String> ofPrincipal = principal.valuesOf(key);
        return ofPrincipal == null ? context.values(key) : ofPrincipal;
    }
}
