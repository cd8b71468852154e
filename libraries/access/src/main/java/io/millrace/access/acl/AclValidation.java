package io.millrace.access.acl;

import com.google.protobuf.UnknownFieldSet;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.Acls;
import io.millrace.proto.api.v1.Acl;
import io.millrace.proto.storage.v1.AclState;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks a new ACL, and resolves its principal. An ACL that would not be enforced as it reads is rejected. */
public final class AclValidation {

    private static final int MAX_TEXT_BYTES = 512;
    private static final int MAX_HOST_LENGTH = 64;
    private static final String USER = "User:";
    private static final String GROUP = "Group:";

    private AclValidation() {}

    /**
     * Returns the form in which the ACL is stored.
     *
     * @throws MillraceException INVALID_ARGUMENT that names the invalid value
     */
    public static AclState check(Acl acl) {
        checkResource(acl);
        if (acl.getOperation() == Acl.Operation.OPERATION_UNSPECIFIED
                || acl.getOperation() == Acl.Operation.UNRECOGNIZED) {
            throw invalid("An ACL needs a specific operation, such as Read, Write or All.");
        }
        if (acl.getEffect() != Acl.Effect.ALLOW && acl.getEffect() != Acl.Effect.DENY) {
            throw invalid("The permission type of an ACL must be Allow or Deny.");
        }
        if (acl.getEffect() == Acl.Effect.DENY && acl.getOperation() == Acl.Operation.DESCRIBE_CONFIGS) {
            throw invalid("DescribeConfigs cannot be denied, because Millrace shows configs to every caller who can see"
                    + " the resource. Deny Describe on a topic to hide it together with its configs.");
        }
        checkHost(acl.getHost());
        checkText("principal", acl.getPrincipal());
        return AclState.newBuilder()
                .setAcl(acl.toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance()))
                .setIdentity(identity(acl.getPrincipal()))
                .build();
    }

    /** Returns what follows {@code User:} in the principal of an ACL, or empty for a principal of another type. */
    public static Optional<String> user(Acl acl) {
        return Optional.of(acl.getPrincipal())
                .filter(name -> name.startsWith(USER))
                .map(name -> name.substring(USER.length()));
    }

    /** Returns the user whom an ACL covers besides its identity, because they have the same name in Kafka. */
    public static Optional<String> secondUser(AclState acl) {
        return user(acl.getAcl()).flatMap(KafkaUsers::user).filter(user -> !user.equals(acl.getIdentity()));
    }

    /**
     * Returns the identities that the principal of an ACL names, such as {@code user/alice}, or {@code *} for the wildcard.
     *
     * @throws MillraceException INVALID_ARGUMENT if it is not a valid principal
     */
    public static List<String> identities(String principal) {
        Optional<String> user =
                principal.startsWith(USER) ? KafkaUsers.user(principal.substring(USER.length())) : Optional.empty();
        return Stream.concat(Stream.of(identity(principal)), user.stream())
                .distinct()
                .toList();
    }

    /** Returns whether a principal can only mean a user, and there is no such user. */
    public static boolean isUnknownUser(String principal, Set<String> existing) {
        return identities(principal).stream()
                .allMatch(name -> name.startsWith(Callers.USER) && !existing.contains(name));
    }

    /** Counts the ACLs of each identity, given the principal of each ACL. */
    public static Map<String, Long> countByIdentity(Stream<String> principals) {
        return principals
                .flatMap(principal -> identities(principal).stream())
                .collect(Collectors.groupingBy(name -> name, Collectors.counting()));
    }

    private static void checkResource(Acl acl) {
        if (acl.getResourceType() == Acl.ResourceType.RESOURCE_TYPE_UNSPECIFIED
                || acl.getResourceType() == Acl.ResourceType.UNRECOGNIZED) {
            throw invalid("The resource type of an ACL must be Topic, Group, Cluster or TransactionalId. Millrace has"
                    + " no delegation tokens, so it does not support the types DelegationToken and User.");
        }
        if (acl.getPatternType() != Acl.PatternType.LITERAL && acl.getPatternType() != Acl.PatternType.PREFIXED) {
            throw invalid("The pattern type of an ACL must be Literal or Prefixed.");
        }
        checkText("resource name", acl.getResourceName());
        if (acl.getResourceType() == Acl.ResourceType.CLUSTER
                && !acl.getResourceName().equals(Acls.CLUSTER_NAME)) {
            throw invalid("The resource name of the cluster is " + Acls.CLUSTER_NAME + ", not '" + acl.getResourceName()
                    + "'.");
        }
    }

    private static void checkText(String what, String text) {
        int bytes = text.getBytes(StandardCharsets.UTF_8).length;
        if (bytes == 0 || bytes > MAX_TEXT_BYTES) {
            throw invalid("The " + what + " of an ACL must have 1 to " + MAX_TEXT_BYTES + " bytes, not " + bytes + ".");
        }
        if (text.chars().anyMatch(Character::isISOControl)) {
            throw invalid("The " + what + " of an ACL must not contain control characters, such as a line break.");
        }
    }

    private static void checkHost(String host) {
        checkText("host", host);
        if (!host.equals(Acls.WILDCARD) && (host.length() > MAX_HOST_LENGTH || !AclPolicies.isAddressRange(host))) {
            throw invalid("The host '" + host + "' is not an IP address. Servers do not resolve host names; use an"
                    + " address, a range such as 10.0.0.0/8, or * for any host.");
        }
    }

    private static String identity(String principal) {
        if (principal.startsWith(GROUP)) {
            String group = principal.substring(GROUP.length()).replaceFirst("^/", "");
            if (!group.isEmpty() && !group.equals(Acls.WILDCARD)) {
                return Callers.GROUP + group;
            }
        }
        Optional<String> user =
                principal.startsWith(USER) ? KafkaUsers.identity(principal.substring(USER.length())) : Optional.empty();
        return user.orElseThrow(
                () -> invalid(
                        "'" + principal + "' is not a valid principal. Use User:NAME for a user,"
                                + " User:CN=NAME for a certificate, User:oidc/ISSUER/NAME for a token, Group:NAME, or User:* for all."));
    }

    private static MillraceException invalid(String message) {
        return new MillraceException(ErrorCode.INVALID_ARGUMENT, message);
    }
}
