package io.millrace.access;

import io.millrace.access.acl.AclPolicies;
import io.millrace.access.policy.AccessRequest;
import io.millrace.access.policy.ConditionKeys;
import io.millrace.access.policy.Decision;
import io.millrace.access.policy.Policy;
import io.millrace.access.policy.PolicyDocument;
import io.millrace.access.policy.PolicyEngine;
import io.millrace.access.policy.PolicyType;
import io.millrace.access.policy.Principal;
import io.millrace.access.policy.RequestContext;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.AccessRules;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.RoleSession;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The policies and ACLs of a cluster, compiled. Immutable: when the cluster's change, others are made. Thread-safe. */
public final class ClusterPolicies {

    /** Actions that the service authorization reference knows for {@code *} alone, though they touch a stream. */
    private static final List<String> WITHOUT_RESOURCE =
            List.of("kinesis:UpdateShardCount", "kinesis:UpdateStreamMode");

    private static final PolicyDocument TRUSTS_NOBODY = PolicyDocument.parse(
            PolicyType.TRUST, "{\"Statement\": {\"Effect\": \"Deny\", \"Principal\": \"*\", \"Action\": \"*\"}}");

    /** What a warning says of a document that cannot be read. */
    public static final String NO_EFFECT = " is invalid and has no effect. ";

    private static final int FEW_DECISIONS = 32;

    private final String account;
    private final AccessRules rules;
    private final PolicyEngine engine;
    private final AclPolicies acls;

    /** The ARNs of the groups that each identity is in, by its ARN. */
    private final Map<String, List<String>> groups;

    private final List<String> warnings;

    private ClusterPolicies(
            String account,
            AccessRules rules,
            PolicyEngine engine,
            AclPolicies acls,
            Map<String, List<String>> groups,
            List<String> warnings) {
        this.groups = Map.copyOf(groups);
        this.acls = acls;
        this.account = account;
        this.rules = rules;
        this.engine = engine;
        this.warnings = warnings.stream().sorted().toList();
    }

    /**
     * Compiles them.
     *
     * @param account twelve digits
     * @param resourcePolicies JSON by ARN of the resource
     */
    public static ClusterPolicies of(String account, AccessRules rules, Map<String, String> resourcePolicies) {
        return of(account, rules, resourcePolicies, PolicyEngine.PLACES);
    }

    /** Compiles rules that decide about one resource, and therefore remember few decisions. */
    public static ClusterPolicies ofOneResource(String account, AccessRules rules, Map<String, String> resourcePolicy) {
        return of(account, rules, resourcePolicy, FEW_DECISIONS);
    }

    private static ClusterPolicies of(
            String account, AccessRules rules, Map<String, String> resourcePolicies, int decisions) {
        Map<String, Policy> policies = new HashMap<>();
        List<String> warnings = new ArrayList<>();
        rules.policies()
                .forEach((name, json) -> compile(PolicyType.IDENTITY, json, "Policy " + name, warnings)
                        .ifPresent(document -> policies.put(name, new Policy(name, document))));
        for (BuiltInPolicy builtIn : BuiltInPolicy.values()) {
            policies.put(builtIn.policy().name(), builtIn.policy());
        }
        Map<String, List<Policy>> byPrincipal = new HashMap<>();
        byPrincipal.put(arn(account, Callers.ADMIN), List.of(BuiltInPolicy.ADMINISTRATOR.policy()));
        rules.identities()
                .values()
                .forEach(identity -> byPrincipal.put(
                        arn(account, identity.getName()),
                        names(rules, identity)
                                .distinct()
                                .map(policies::get)
                                .filter(it -> it != null)
                                .toList()));
        Map<String, PolicyDocument> ofResources = new HashMap<>();
        resourcePolicies.forEach(
                (resource, json) -> compile(PolicyType.RESOURCE, json, "The policy of " + resource, warnings)
                        .ifPresent(document -> ofResources.put(resource, document)));
        rules.identities().values().stream()
                .filter(role -> !role.getTrustPolicy().isEmpty())
                .forEach(role -> ofResources.put(
                        arn(account, role.getName()),
                        compile(
                                        PolicyType.TRUST,
                                        role.getTrustPolicy(),
                                        "The trust policy of " + role.getName(),
                                        warnings)
                                .orElse(TRUSTS_NOBODY)));
        AclPolicies acls = new AclPolicies(account, rules);
        Map<String, List<String>> groups = new HashMap<>();
        rules.identities()
                .forEach((name, identity) -> groups.put(
                        arn(account, name),
                        identity.getGroupsList().stream()
                                .map(group -> arn(account, Callers.GROUP + group))
                                .toList()));
        PolicyEngine engine = new PolicyEngine(
                byPrincipal,
                ofResources,
                request -> acls.applyingTo(
                        request, groups.getOrDefault(request.principal().arn(), List.of())),
                decisions);
        return new ClusterPolicies(account, rules, engine, acls, groups, warnings);
    }

    private static Optional<PolicyDocument> compile(PolicyType type, String json, String name, List<String> warnings) {
        try {
            PolicyDocument document = PolicyDocument.parse(type, json);
            document.warnings().forEach(warning -> warnings.add(name + " does not work as written. " + warning));
            return Optional.of(document);
        } catch (MillraceException e) {
            warnings.add(name + NO_EFFECT + e.getMessage());
            return Optional.empty();
        }
    }

    /** Those of an identity and of its groups. */
    private static Stream<String> names(AccessRules rules, IdentityState identity) {
        return Stream.concat(
                identity.getPoliciesList().stream(),
                identity.getGroupsList().stream()
                        .flatMap(group -> rules.identity(Callers.GROUP + group).stream())
                        .flatMap(group -> group.getPoliciesList().stream()));
    }

    /** Whether somebody has said what that principal may do. */
    public boolean knows(String principal) {
        return principal.equals(Callers.ADMIN) || rules.identity(principal).isPresent() || acls.names(principal);
    }

    /** Stored documents that are invalid or use unsupported condition keys, with what is wrong. */
    public List<String> warnings() {
        return warnings;
    }

    /** What is asked when a principal makes a call that needs a permission. */
    public AccessRequest request(String principal, Permission permission, RequestContext context) {
        return request(principal, List.of(), permission, context);
    }

    /**
     * As the other, of a principal that an identity provider knows.
     *
     * @param groups that the provider counts it to; their policies count as those of the groups that the identity itself is in
     */
    public AccessRequest request(String principal, List<String> groups, Permission permission, RequestContext context) {
        return request(
                Caller.newBuilder().setPrincipal(principal).addAllGroups(groups).build(), permission, context);
    }

    /** Returns the request of a caller, whose groups, access key and certificate count too. */
    public AccessRequest request(Caller caller, Permission permission, RequestContext context) {
        List<String> resources = new ArrayList<>(List.of(permission.resource()));
        if (WITHOUT_RESOURCE.contains(permission.action())) {
            resources.add("*");
        }
        return new AccessRequest(
                principal(caller, List.of()),
                permission.action(),
                resources,
                context,
                aclView(caller, permission.aclAction()));
    }

    /** Returns the request of a session's owner to assume its role. Policies can name the role or the session as the resource. */
    public AccessRequest request(RoleSession session, RequestContext context) {
        boolean withToken = !session.getIssuer().isEmpty();
        String action = withToken ? "sts:AssumeRoleWithWebIdentity" : "sts:AssumeRole";
        String issuer = Callers.issuerName(session.getIssuer());
        Map<String, List<String>> own = new HashMap<>(Map.of(ConditionKeys.SESSION_NAME, List.of(session.getName())));
        if (withToken) {
            own.put(issuer.toLowerCase(Locale.ROOT) + ":sub", List.of(session.getTokenSubject()));
            own.put(issuer.toLowerCase(Locale.ROOT) + ":aud", List.of(session.getTokenAudience()));
        }
        return new AccessRequest(
                principal(session.getOwner(), withToken ? List.of(arn(account, "oidc-provider/" + issuer)) : List.of()),
                action,
                List.of(
                        arn(account, session.getRole()),
                        Principal.sessionArn(account, session.getRole(), session.getName())),
                key -> own.containsKey(key) ? own.get(key) : context.values(key),
                aclView(session.getOwner(), action));
    }

    private Principal principal(Caller caller, List<String> issuers) {
        Principal who = Principal.of(
                account,
                caller.getPrincipal(),
                caller.getGroupsList().stream().map(Callers.GROUP::concat).toList());
        List<String> stored = groups.getOrDefault(who.arn(), List.of());
        return who.knownAs(
                caller.getAssumedBy().isEmpty()
                        ? ""
                        : Principal.sessionArn(account, caller.getPrincipal(), caller.getSessionName()),
                issuers.isEmpty()
                        ? stored
                        : Stream.concat(stored.stream(), issuers.stream()).toList());
    }

    private AccessRequest.AclView aclView(Caller caller, String action) {
        // Without ACLs, all keys of a user share their cached decisions.
        String key = rules.acls().size() == 0 ? "" : caller.getAccessKeyId();
        return new AccessRequest.AclView(action, key, caller.getCertificateSubject(), caller.getExactSubject());
    }

    /** Decides. */
    public Decision decide(AccessRequest request) {
        return engine.decide(request);
    }

    /** Names of resources for which the principal may be allowed the request's action; {@link #decide} knows. */
    public List<String> examples(AccessRequest request) {
        return engine.examples(request);
    }

    private static String arn(String account, String principal) {
        return Principal.of(account, principal).arn();
    }
}
