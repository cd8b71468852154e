package io.millrace.access.acl;

import io.millrace.access.policy.AccessRequest;
import io.millrace.access.policy.Policy;
import io.millrace.access.policy.PolicyDocument;
import io.millrace.access.policy.PolicyType;
import io.millrace.access.policy.Principal;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.AccessRules;
import io.millrace.common.metadata.Acls;
import io.millrace.proto.api.v1.Acl;
import io.millrace.proto.storage.v1.AclState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.naming.ldap.Rdn;

/**
 * Presents ACLs to the policy evaluator. It selects those whose principal, resource and operation match a request, and
 * returns each as a policy of one statement, whose only condition is the caller's address. Immutable.
 *
 * <p>The metadata holds each ACL exactly as a client sent it, with the identity that its principal stands for.
 * Terraform and Strimzi compare what they read with what they wrote, so ACLs cannot be converted into policies when
 * they are stored. An authorizer of its own in the Kafka port would let a denied user read the same topic through the
 * Kinesis port.
 *
 * <p>A Deny from either source overrides an Allow from the other. An action that has no Kafka operation is never
 * allowed by an ACL, so a new action on streams or groups needs a line in {@link AclTarget}. Kafka operations that
 * share an action cannot be told apart, unless the method's rule says so with {@code inAclsLike}.
 */
public final class AclPolicies {

    /** An ACL never takes these from the administrator, so that a wrong Deny can always be removed. */
    private static final Set<String> REPAIRS =
            Set.of("millrace:CreateAcls", "millrace:DescribeAcls", "millrace:DeleteAcls");

    // The prefixes under which the ACLs with distinguished names are filed. All others are filed under an ARN.
    private static final String SUBJECT = "subject ";
    private static final String EXACT_SUBJECT = "exact subject ";
    private static final String COMMON_NAME = "common name ";

    private record Owner(String key, Acl.ResourceType type) {}

    /** @param parts what the subject of the caller's certificate must contain */
    private record Entry(Acl acl, PolicyDocument document, List<Rdn> parts) {}

    /** The ACLs of one principal on one type of resource. */
    private record Patterns(Map<String, List<Entry>> literal, List<Entry> prefixed) {}

    private final String account;
    private final Acls acls;
    private final Map<Owner, Patterns> byOwner = new HashMap<>();
    private final Set<String> identities = new HashSet<>();

    /** @param account twelve digits */
    public AclPolicies(String account, AccessRules rules) {
        this.account = account;
        acls = rules.acls();
        // A token or certificate that is named admin gets no Allow until somebody has created that user.
        boolean hasKafkaAdmin = rules.identity(Callers.KAFKA_ADMIN).isPresent();
        Map<String, PolicyDocument> documents = new HashMap<>();
        for (AclState state : acls.all()) {
            Acl acl = state.getAcl();
            Entry entry = new Entry(
                    acl,
                    documents.computeIfAbsent(
                            acl.getEffect() + acl.getHost(), key -> document(acl.getEffect(), acl.getHost())),
                    List.of());
            identities.add(state.getIdentity());
            Optional<String> subject =
                    AclValidation.user(acl).flatMap(KafkaUsers::subject).map(Subjects::normalized);
            boolean denies = acl.getEffect() == Acl.Effect.DENY;
            subject.map(Callers.CERTIFICATE::concat).ifPresent(identities::add);
            AclValidation.secondUser(state)
                    .filter(user -> denies || hasKafkaAdmin || !user.equals(Callers.KAFKA_ADMIN))
                    .ifPresent(user -> {
                        identities.add(user);
                        add(arn(user), entry);
                    });
            // An ARN is read as the URI of a certificate, but a Deny also covers the caller that has the ARN.
            AclValidation.user(acl)
                    .filter(name -> denies && name.startsWith("arn:"))
                    .ifPresent(named -> add(named, entry));
            if (subject.filter(KafkaUsers::isCommonNameOnly).isPresent()) {
                add(COMMON_NAME + arn(state.getIdentity()), entry);
                add((denies ? SUBJECT : EXACT_SUBJECT) + subject.orElseThrow(), entry);
            } else {
                subject.ifPresent(whole -> add(SUBJECT + whole, entry));
                // A name such as OU=shop is also a valid user name.
                if (subject.isEmpty() || state.getIdentity().startsWith(Callers.USER)) {
                    add(arn(state.getIdentity()), entry);
                } else if (denies) {
                    addLoosely(arn(state.getIdentity()), subject.orElseThrow(), entry);
                }
            }
        }
    }

    /**
     * Nobody notices a Deny that matches nothing, so it also covers the subjects that contain its parts. Mapping rules ask for
     * Kafka's exact comparison instead, which is possible only if the subject can be read.
     */
    private void addLoosely(String certificate, String subject, Entry deny) {
        add(
                Subjects.isReadable(subject) ? COMMON_NAME + certificate : certificate,
                new Entry(deny.acl(), deny.document(), Subjects.parts(subject)));
    }

    private void add(String owner, Entry entry) {
        Acl acl = entry.acl();
        Patterns patterns = byOwner.computeIfAbsent(
                new Owner(owner, acl.getResourceType()), absent -> new Patterns(new HashMap<>(), new ArrayList<>()));
        if (acl.getPatternType() == Acl.PatternType.PREFIXED) {
            patterns.prefixed().add(entry);
        } else {
            patterns.literal()
                    .computeIfAbsent(acl.getResourceName(), name -> new ArrayList<>())
                    .add(entry);
        }
    }

    /** Returns whether an ACL names this identity, such as {@code user/alice} or {@code certificate/CN=app,OU=prod}. */
    public boolean names(String identity) {
        return identities.contains(identity);
    }

    /**
     * Returns the ACLs that apply to a request.
     *
     * @param groups the ARNs of the groups that the caller's identity is in, besides those of the request
     */
    public List<Policy> applyingTo(AccessRequest request, List<String> groups) {
        if (acls.size() == 0) {
            return List.of();
        }
        String caller = request.principal().arn();
        Set<String> owners = new LinkedHashSet<>(List.of(caller, arn(Acls.WILDCARD)));
        owners.add(SUBJECT + request.acl().subject());
        owners.add(request.acl().exactSubject() ? EXACT_SUBJECT + request.acl().subject() : COMMON_NAME + caller);
        owners.add(request.principal().session());
        owners.addAll(groups);
        owners.addAll(request.principal().groups());
        if (!request.acl().accessKeyId().isEmpty()) {
            // To a Kafka client, the key's ID is its user name.
            owners.add(arn(Callers.USER + request.acl().accessKeyId()));
        }
        boolean repairs = REPAIRS.contains(request.action())
                && (caller.equals(arn(Callers.ADMIN)) || caller.equals(arn(Callers.ANONYMOUS.getPrincipal())));
        List<Policy> policies = new ArrayList<>();
        for (AclTarget target :
                AclTarget.of(request.acl().action(), request.resources().get(0))) {
            owners.stream()
                    .flatMap(owner -> matching(new Owner(owner, target.type()), target.name()))
                    .filter(entry -> target.isCoveredBy(entry.acl()))
                    .filter(entry -> entry.parts().isEmpty()
                            || Subjects.parts(request.acl().subject()).containsAll(entry.parts()))
                    .filter(entry -> !repairs || entry.acl().getEffect() == Acl.Effect.ALLOW)
                    .forEach(entry -> policies.add(new Policy(name(entry.acl()), entry.document())));
        }
        return policies;
    }

    private Stream<Entry> matching(Owner owner, String name) {
        Patterns patterns = byOwner.get(owner);
        if (patterns == null) {
            return Stream.empty();
        }
        return Stream.concat(
                Stream.of(name, Acls.WILDCARD).flatMap(key -> patterns.literal().getOrDefault(key, List.of()).stream()),
                patterns.prefixed().stream()
                        .filter(entry -> name.startsWith(entry.acl().getResourceName())));
    }

    private String arn(String identity) {
        return Principal.of(account, identity).arn();
    }

    private static String name(Acl acl) {
        return Policy.ACL_PREFIX + acl.getEffect() + " " + acl.getPrincipal() + " " + acl.getOperation() + " on "
                + acl.getPatternType() + " " + acl.getResourceType() + " " + acl.getResourceName()
                + (acl.getHost().equals(Acls.WILDCARD) ? "" : " from " + acl.getHost());
    }

    /** Returns whether the text is an IP address or a CIDR range that a policy's condition accepts. */
    static boolean isAddressRange(String host) {
        if (!host.matches("[0-9a-fA-F.:/]+")) {
            return false;
        }
        try {
            var unused = document(Acl.Effect.ALLOW, host);
            return true;
        } catch (MillraceException invalid) {
            return false;
        }
    }

    private static PolicyDocument document(Acl.Effect effect, String host) {
        String condition = host.equals(Acls.WILDCARD)
                ? ""
                : ", \"Condition\": {\"IpAddress\": {\"aws:SourceIp\": \"" + host + "\"}}";
        return PolicyDocument.parse(
                PolicyType.IDENTITY,
                "{\"Version\": \"2012-10-17\", \"Statement\": {\"Effect\": \""
                        + (effect == Acl.Effect.ALLOW ? "Allow" : "Deny")
                        + "\", \"Action\": \"*\", \"Resource\": \"*\"" + condition + "}}");
    }
}
