package io.millrace.mirror.kafka;

import io.millrace.access.acl.AclValidation;
import io.millrace.common.error.MillraceException;
import io.millrace.mirror.migration.Finding;
import io.millrace.proto.api.v1.Acl;
import io.millrace.proto.api.v1.CopyKind;
import io.millrace.proto.api.v1.KeptAcl;
import io.millrace.proto.api.v1.KeptRules;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.api.v1.StreamOrigins;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.kafka.common.acl.AclBinding;

/**
 * Decides which of Kafka's ACLs are copied. Pure.
 *
 * @param acls the ACLs to create, with every Deny before the first Allow, so that an interrupted copy allows nothing extra
 */
record AclPlan(List<Acl> acls, List<Finding> findings) {
    static final StreamOrigins NO_DENIES =
            StreamOrigins.newBuilder().setDigest("").build();

    private static final Set<Acl.Operation> ADMINISTRATION = EnumSet.of(
            Acl.Operation.ALL, Acl.Operation.ALTER, Acl.Operation.ALTER_CONFIGS, Acl.Operation.CLUSTER_ACTION);

    /** Plans the copy of all ACLs except those that allow access to one topic that is not selected. */
    static AclPlan of(Collection<AclBinding> bindings, Predicate<String> topics) {
        List<Acl> acls = new ArrayList<>();
        List<Finding> findings = new ArrayList<>();
        for (AclBinding binding : bindings) {
            Acl acl = convert(binding);
            boolean allows = acl.getEffect() == Acl.Effect.ALLOW;
            String skipped = "The ACL " + binding.entry() + " on "
                    + binding.pattern().resourceType() + " " + acl.getResourceName() + " is not copied";
            if (acl.getResourceType() == Acl.ResourceType.UNRECOGNIZED) {
                findings.add(Finding.warning(skipped + ", because Millrace has no such resources."));
            } else if (allows
                    && acl.getResourceType() == Acl.ResourceType.CLUSTER
                    && ADMINISTRATION.contains(acl.getOperation())) {
                findings.add(Finding.warning(skipped + ", because it would grant the administration of this cluster."));
            } else if (!allows || !isOfOneTopic(acl) || topics.test(acl.getResourceName())) {
                try {
                    var unused = AclValidation.check(acl);
                    acls.add(acl);
                } catch (MillraceException e) {
                    String text = skipped + ": " + e.getMessage();
                    findings.add(
                            allows
                                    ? Finding.warning(text)
                                    : Finding.error(
                                            text
                                                    + " The others would allow too much without it, so change it or add --skip-acls."));
                }
            }
        }
        acls.sort(Comparator.comparing(acl -> acl.getEffect() == Acl.Effect.ALLOW));
        findings.addAll(PrincipalFindings.of(acls));
        if (!acls.isEmpty()) {
            findings.add(Finding.note("ACLs to copy at the promotion: " + acls.size()
                    + ". Their wildcards and prefixes also cover this cluster's other streams and groups."));
        }
        return new AclPlan(acls, findings);
    }

    /** Returns the Denies that a copy of a topic keeps until the promotion creates the ACLs. */
    StreamOrigins denies(String topic) {
        KeptRules.Builder kept = KeptRules.newBuilder();
        // Every Deny precedes the first Allow.
        acls.stream()
                .takeWhile(acl -> acl.getEffect() == Acl.Effect.DENY)
                .filter(acl -> acl.getResourceType() == Acl.ResourceType.TOPIC
                        && (acl.getOperation() == Acl.Operation.READ || acl.getOperation() == Acl.Operation.ALL))
                .filter(acl -> acl.getPatternType() == Acl.PatternType.PREFIXED
                        ? topic.startsWith(acl.getResourceName())
                        : !isOfOneTopic(acl) || topic.equals(acl.getResourceName()))
                .sorted(Comparator.comparing(Acl::toString))
                .forEach(acl -> kept.addAcls(KeptAcl.newBuilder()
                        .setAcl(acl)
                        .setIdentity(AclValidation.check(acl).getIdentity())));
        return kept.getAclsCount() == 0
                ? NO_DENIES
                : StreamOrigins.newBuilder()
                        .addOrigins(StreamOrigin.newBuilder()
                                .setKind(CopyKind.COPY_KIND_MIRROR)
                                .setStreamName(topic)
                                .setClusterId("Kafka")
                                .setKept(kept)
                                .setMirrored(true))
                        .setDigest(UUID.nameUUIDFromBytes(kept.build().toByteArray())
                                .toString())
                        .build();
    }

    private static boolean isOfOneTopic(Acl acl) {
        return acl.getResourceType() == Acl.ResourceType.TOPIC
                && acl.getPatternType() == Acl.PatternType.LITERAL
                && !acl.getResourceName().equals("*");
    }

    private static Acl convert(AclBinding binding) {
        return Acl.newBuilder()
                .setResourceTypeValue(binding.pattern().resourceType().code())
                .setResourceName(binding.pattern().name())
                .setPatternTypeValue(binding.pattern().patternType().code())
                .setPrincipal(binding.entry().principal())
                .setHost(binding.entry().host())
                .setOperationValue(binding.entry().operation().code())
                .setEffectValue(binding.entry().permissionType().code())
                .build();
    }
}
