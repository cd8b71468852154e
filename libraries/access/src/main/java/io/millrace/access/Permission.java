package io.millrace.access;

import io.millrace.access.policy.Decision;
import java.util.Map;
import java.util.Optional;

/**
 * What a call needs to be allowed.
 *
 * @param action such as {@code kinesis:PutRecord}
 * @param resource ARN of what it touches, or {@code *}
 * @param needsAllow false if it is enough that no policy denies it
 * @param aclAction the action whose Kafka operation an ACL must cover; usually the same
 * @param deletedTags if the call touches a deleted stream, its tags. The tags and the policy of a stream that has the name now do not count.
 */
public record Permission(
        String action,
        String resource,
        boolean needsAllow,
        String aclAction,
        Optional<Map<String, String>> deletedTags) {

    public Permission(String action, String resource, boolean needsAllow) {
        this(action, resource, needsAllow, action, Optional.empty());
    }

    /** Creates a permission that a policy must allow. */
    public Permission(String action, String resource) {
        this(action, resource, true);
    }

    /** Returns a permission that the caller has unless a policy explicitly denies it. */
    public static Permission unlessDenied(String action, String resource) {
        return new Permission(action, resource, false);
    }

    /** Returns the same permission for a call that Kafka's ACLs treat like another action. */
    public Permission inAclsLike(String other) {
        return new Permission(action, resource, needsAllow, other, deletedTags);
    }

    /** Returns the same permission on a deleted stream with these tags. */
    public Permission onDeleted(Map<String, String> tags) {
        return new Permission(action, resource, needsAllow, aclAction, Optional.of(tags));
    }

    /** Returns whether the decision about this action and resource lets the call proceed. */
    public boolean isGrantedBy(Decision decision) {
        return needsAllow ? decision.isAllowed() : decision.outcome() != Decision.Outcome.EXPLICITLY_DENIED;
    }
}
