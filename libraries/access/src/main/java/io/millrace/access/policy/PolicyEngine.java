package io.millrace.access.policy;

import io.millrace.access.policy.PolicyEvaluator.Evaluation;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides for all principals, and remembers what it decided for a principal, an action and a resource, unless a statement that may apply
 * reads something else of the request. Its policies never change: whoever changes one makes another engine, so that no decision outlives
 * the policies that it came from. Thread-safe, without locks.
 */
public final class PolicyEngine {

    /** Decisions that are remembered, a power of two. One takes the place of another that falls on the same one. */
    public static final int PLACES = 1 << 14;

    private record Remembered(
            Principal principal, String action, List<String> resources, AccessRequest.AclView acl, Decision decision) {

        boolean isOf(AccessRequest request) {
            return action.equals(request.action())
                    && principal.equals(request.principal())
                    && resources.equals(request.resources())
                    && acl.equals(request.acl());
        }
    }

    private final Map<String, List<Policy>> identityPolicies;
    private final Map<String, PolicyDocument> resourcePolicies;
    private final Function<AccessRequest, List<Policy>> acls;
    private final AtomicReferenceArray<@Nullable Remembered> remembered;

    /**
     * Of compiled policies.
     *
     * @param identityPolicies by ARN of the principal; who is missing has none
     * @param resourcePolicies by ARN of the resource
     */
    public PolicyEngine(Map<String, List<Policy>> identityPolicies, Map<String, PolicyDocument> resourcePolicies) {
        this(identityPolicies, resourcePolicies, request -> List.of(), PLACES);
    }

    /**
     * Creates an engine with ACLs.
     *
     * @param acls returns further policies of the principal for a request, without reading its context
     * @param places the number of decisions that are remembered, a power of two
     */
    public PolicyEngine(
            Map<String, List<Policy>> identityPolicies,
            Map<String, PolicyDocument> resourcePolicies,
            Function<AccessRequest, List<Policy>> acls,
            int places) {
        remembered = new AtomicReferenceArray<>(places);
        this.acls = acls;
        this.identityPolicies = Map.copyOf(identityPolicies);
        this.resourcePolicies = Map.copyOf(resourcePolicies);
    }

    /** Decides a request. */
    public Decision decide(AccessRequest request) {
        int place = place(request);
        Remembered before = remembered.get(place);
        if (before != null && before.isOf(request)) {
            return before.decision();
        }
        Principal principal = request.principal();
        List<Policy> ofAcls = acls.apply(request);
        List<Policy> policies = ofAcls.isEmpty()
                ? identityPolicies(principal)
                : Stream.concat(identityPolicies(principal).stream(), ofAcls.stream())
                        .toList();
        Evaluation evaluation = PolicyEvaluator.evaluate(request, policies, resourcePolicy(request));
        if (evaluation.lasting()) {
            remembered.set(
                    place,
                    new Remembered(
                            principal, request.action(), request.resources(), request.acl(), evaluation.decision()));
        }
        return evaluation.decision();
    }

    /**
     * Names of resources that the principal's policies have in mind where they allow the request's action: one for each pattern, with an
     * {@code x} for each wildcard. Whether the action is allowed there, {@link #decide} says.
     */
    public List<String> examples(AccessRequest request) {
        String action = request.action().toLowerCase(Locale.ROOT);
        return identityPolicies(request.principal()).stream()
                .flatMap(policy -> policy.document().statements().stream())
                .filter(statement -> statement.effect() == Statement.Effect.ALLOW
                        && statement.actions().match(action))
                .flatMap(statement -> statement.resources().patterns().stream())
                .flatMap(pattern -> Stream.ofNullable(pattern.example(request)))
                .distinct()
                .toList();
    }

    private List<Policy> identityPolicies(Principal principal) {
        List<Policy> own = identityPolicies.getOrDefault(principal.arn(), List.of());
        return principal.groups().isEmpty()
                ? own
                : Stream.concat(
                                own.stream(),
                                principal.groups().stream()
                                        .flatMap(group -> identityPolicies.getOrDefault(group, List.of()).stream()))
                        .toList();
    }

    private @Nullable PolicyDocument resourcePolicy(AccessRequest request) {
        for (String resource : request.resources()) {
            PolicyDocument policy = resourcePolicies.get(resource);
            if (policy != null) {
                return policy;
            }
        }
        return null;
    }

    private int place(AccessRequest request) {
        int hash = 31
                        * (31 * request.principal().arn().hashCode()
                                + request.action().hashCode())
                + request.resources().hashCode()
                + 31 * request.acl().accessKeyId().hashCode();
        // Names differ in their last letters, which are the lowest bits; the upper ones decide as well.
        return (hash ^ (hash >>> 16)) & (remembered.length() - 1);
    }
}
