package io.millrace.access.policy;

import io.millrace.access.policy.Decision.Outcome;
import io.millrace.access.policy.Principals.Match;
import io.millrace.access.policy.Statement.Effect;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Decides requests by the rules of AWS IAM (User Guide, "Policy evaluation logic"). An explicit deny overrides every
 * allow. Within an account, an allow in either the caller's policies or the resource policy is sufficient. For a
 * resource of another account, both must allow the request. If the resource policy allows the account rather than the
 * caller, the caller's own policies must also allow the request.
 *
 * <p>A role sheds the Denies of whoever assumes it, so the caller's policies alone do not grant one that has a trust policy. For a role
 * without one, they must name an STS action.
 */
public final class PolicyEvaluator {

    private static final int ACCOUNT_PART = 4;
    private static final int ARN_PARTS = 6;

    private final AccessRequest request;
    private final String action;
    private final boolean assumesRole;
    private final boolean hasTrustPolicy;
    private final @Nullable GlueAliases glue;

    private @Nullable Decision allowedByIdentity;
    private @Nullable Decision allowedByResource;
    private boolean accountAllowedByResource;
    private boolean contextRead;

    private PolicyEvaluator(AccessRequest request, @Nullable PolicyDocument resourcePolicy) {
        this.request = request;
        action = request.action().toLowerCase(Locale.ROOT);
        glue = GlueAliases.of(request, action).orElse(null);
        assumesRole = action.startsWith("sts:assumerole");
        hasTrustPolicy = resourcePolicy != null && resourcePolicy.type() == PolicyType.TRUST;
    }

    /**
     * Decides a request.
     *
     * @param identityPolicies the principal's policies
     * @param resourcePolicy the resource's policy, or null if it has none
     */
    public static Decision decide(
            AccessRequest request, List<Policy> identityPolicies, @Nullable PolicyDocument resourcePolicy) {
        return evaluate(request, identityPolicies, resourcePolicy).decision();
    }

    /**
     * The result of an evaluation.
     *
     * @param lasting whether the decision depends only on the principal, action and resource, and not on the request
     *     context
     */
    record Evaluation(Decision decision, boolean lasting) {}

    static Evaluation evaluate(
            AccessRequest request, List<Policy> identityPolicies, @Nullable PolicyDocument resourcePolicy) {
        PolicyEvaluator evaluator = new PolicyEvaluator(request, resourcePolicy);
        Decision decision = evaluator.decide(identityPolicies, resourcePolicy);
        return new Evaluation(decision, !evaluator.contextRead);
    }

    private Decision decide(List<Policy> identityPolicies, @Nullable PolicyDocument resourcePolicy) {
        for (Policy policy : identityPolicies) {
            Decision denied = read(policy.document(), policy.name());
            if (denied != null) {
                return denied;
            }
        }
        Decision denied = resourcePolicy == null ? null : read(resourcePolicy, "");
        return denied == null ? allowedOrNot() : denied;
    }

    /** Records what a policy allows, stopping at the first statement that denies. */
    private @Nullable Decision read(PolicyDocument document, String name) {
        for (Statement statement : document.statements()) {
            boolean denies = statement.effect() == Effect.DENY;
            if (!denies && (isAllowedBy(document.type()) || !canAllow(statement))) {
                continue;
            }
            Principals principals = statement.principals();
            Match match = principals == null ? Match.ITSELF : principals.match(request.principal());
            if (match == Match.NONE || !applies(statement)) {
                continue;
            }
            if (denies) {
                return new Decision(Outcome.EXPLICITLY_DENIED, document.type(), name, statement.label());
            }
            Decision allowed = new Decision(Outcome.ALLOWED, document.type(), name, statement.label());
            if (document.type() == PolicyType.IDENTITY) {
                allowedByIdentity = allowed;
            } else if (match == Match.ITSELF) {
                allowedByResource = allowed;
            } else {
                accountAllowedByResource = true;
            }
        }
        return null;
    }

    private boolean canAllow(Statement statement) {
        return !assumesRole || hasTrustPolicy || statement.actions().name(action);
    }

    private boolean isAllowedBy(PolicyType type) {
        return (type == PolicyType.IDENTITY ? allowedByIdentity : allowedByResource) != null;
    }

    private boolean applies(Statement statement) {
        if (!(glue == null ? statement.actions().match(action) : glue.matchAction(statement))) {
            return false;
        }
        contextRead |= statement.readsContext();
        return (glue == null ? statement.resources().match(request) : glue.matchResource(statement))
                && statement.conditions().hold(request, statement.effect() == Effect.DENY);
    }

    private Decision allowedOrNot() {
        if (hasTrustPolicy && allowedByResource == null && !accountAllowedByResource) {
            return Decision.notAllowedBy(PolicyType.TRUST);
        }
        if (isOfOtherAccount()) {
            if (allowedByIdentity == null) {
                return Decision.notAllowedBy(PolicyType.IDENTITY);
            }
            return allowedByResource != null || accountAllowedByResource
                    ? allowedByIdentity
                    : Decision.notAllowedBy(PolicyType.RESOURCE);
        }
        if (allowedByIdentity != null) {
            return allowedByIdentity;
        }
        return allowedByResource == null ? Decision.notAllowedBy(PolicyType.IDENTITY) : allowedByResource;
    }

    private boolean isOfOtherAccount() {
        for (String resource : request.resources()) {
            String[] parts = resource.split(":", ARN_PARTS);
            if (parts.length == ARN_PARTS
                    && !parts[ACCOUNT_PART].isEmpty()
                    && !parts[ACCOUNT_PART].equals(request.principal().account())) {
                return true;
            }
        }
        return false;
    }
}
