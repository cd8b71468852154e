package io.millrace.access;

import io.millrace.access.acl.AclValidation;
import io.millrace.access.policy.PolicyDocument;
import io.millrace.access.policy.PolicyType;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.AccessRules;
import io.millrace.common.metadata.Acls;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.proto.api.v1.Acl;
import io.millrace.proto.api.v1.AclFilter;
import io.millrace.proto.api.v1.KeptAcl;
import io.millrace.proto.api.v1.KeptIdentity;
import io.millrace.proto.api.v1.KeptRules;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.storage.v1.AclState;
import io.millrace.proto.storage.v1.IdentityState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Selects the rules of a cluster that may deny reading a stream, for a copy that outlives that cluster or is in another. Immutable. */
public final class KeptDenies {

    private static final Pattern REGION = Pattern.compile("arn:aws:(?:kinesis|sqs):([a-z0-9-]+):");
    private static final Pattern OWNER = Pattern.compile("arn:aws:(?:kinesis|sqs):[^:]*:(\\d{12}):");
    private static final Pattern PRINCIPAL = Pattern.compile("(?:::|\")(\\d{12})[:\"]");

    private final AccessRules rules;
    private final Map<String, PolicyDocument> policies = new TreeMap<>();

    public KeptDenies(AccessRules rules) {
        this.rules = rules;
        rules.policies()
                .forEach((name, json) ->
                        parsed(PolicyType.IDENTITY, json).ifPresent(document -> policies.put(name, document)));
    }

    /** Returns whether these are the Denies of an image. */
    public boolean areOf(MetadataImage image) {
        return rules.hasSamePolicies(image.access());
    }

    /**
     * Returns the origins of a copy of a stream in a backup. A backup does not say for which region and account its policies were
     * written, so those that they mention count.
     */
    public static List<StreamOrigin> ofBackup(MetadataImage image, String clusterId, StreamInfo stream) {
        List<StreamOrigin> origins = CopyOrigins.detached(image, CopyOrigins.Kind.RESTORE, stream);
        KeptDenies denies = new KeptDenies(image.access());
        List<String> documents = Stream.concat(
                        image.access().policies().values().stream(),
                        origins.stream().map(origin -> origin.getKept().getResourcePolicy()))
                .filter(json -> json.contains("Deny"))
                .toList();
        List<String> owners = mentioned(OWNER, documents);
        List<String> accounts = owners.contains("") ? mentioned(PRINCIPAL, documents) : owners;
        return mentioned(REGION, documents).stream()
                .flatMap(region -> accounts.stream()
                        .flatMap(account -> denies.addTo(origins, clusterId, new ArnScope(region, account)).stream()))
                .distinct()
                .toList();
    }

    private static List<String> mentioned(Pattern part, List<String> documents) {
        List<String> found = documents.stream()
                .map(part::matcher)
                .flatMap(Matcher::results)
                .map(match -> match.group(1))
                .distinct()
                .toList();
        return found.isEmpty() ? List.of("") : found;
    }

    /** Returns {@link CopyOrigins#detached} origins as another cluster needs them. */
    public List<StreamOrigin> addTo(List<StreamOrigin> origins, String clusterId, ArnScope scope) {
        List<StreamOrigin> all = new ArrayList<>();
        for (StreamOrigin origin : origins) {
            StreamOrigin.Builder own = origin.toBuilder().setClusterId(clusterId);
            if (!origin.getClusterId().isEmpty()) {
                // This cluster's Denies on the name of a foreign origin count too.
                all.add(origin);
                own.clearStreamUid()
                        .setKept(KeptRules.newBuilder()
                                .putAllTags(origin.getKept().getTagsMap()));
            }
            addRules(own.getKeptBuilder(), origin, scope);
            if (hasDenies(own.getKept())) {
                own.getKeptBuilder().setRegion(scope.region()).setAccount(scope.account());
            }
            if (origin.getClusterId().isEmpty() || hasDenies(own.getKept())) {
                all.add(own.build());
            }
        }
        return all;
    }

    /** Returns whether kept rules can deny anybody. */
    public static boolean hasDenies(KeptRules kept) {
        return !kept.getResourcePolicy().isEmpty() || kept.getPoliciesCount() > 0 || kept.getAclsCount() > 0;
    }

    private void addRules(KeptRules.Builder kept, StreamOrigin origin, ArnScope scope) {
        // With an unknown scope, no policy mentions one, so that any will do.
        String arn = scope.or(ArnScope.DEFAULT).of(origin.getStreamName(), origin.getQueue());
        List<String> actions = ArnScope.readActions(origin.getQueue());
        Optional<PolicyDocument> ofResource =
                parsed(PolicyType.RESOURCE, kept.getResourcePolicy()).filter(it -> it.mayDeny(actions, arn));
        if (ofResource.isEmpty()) {
            kept.clearResourcePolicy();
        }
        policies.forEach((name, document) -> {
            if (document.mayDeny(actions, arn)) {
                kept.putPolicies(name, rules.policies().getOrDefault(name, ""));
            }
        });
        Set<String> inAcls = new HashSet<>();
        for (AclState acl : origin.getQueue() ? List.<AclState>of() : denyingAcls(origin.getStreamName())) {
            kept.addAcls(KeptAcl.newBuilder().setAcl(acl.getAcl()).setIdentity(acl.getIdentity()));
            inAcls.add(acl.getIdentity());
            AclValidation.secondUser(acl).ifPresent(inAcls::add);
        }
        Map<String, String> denying = kept.getPoliciesMap();
        for (IdentityState identity : rules.identities().values()) {
            List<String> own = identity.getPoliciesList().stream()
                    .filter(denying::containsKey)
                    .toList();
            List<String> groups = identity.getGroupsList().stream()
                    .filter(group -> inAcls.contains(Callers.GROUP + group)
                            || ofResource
                                    .filter(it -> it.names(Callers.GROUP + group))
                                    .isPresent()
                            || rules.identity(Callers.GROUP + group).stream()
                                    .flatMap(it -> it.getPoliciesList().stream())
                                    .anyMatch(denying::containsKey))
                    .toList();
            if (!own.isEmpty() || !groups.isEmpty()) {
                kept.addIdentities(KeptIdentity.newBuilder()
                        .setName(identity.getName())
                        .addAllPolicies(own)
                        .addAllGroups(groups));
            }
        }
    }

    private List<AclState> denyingAcls(String topic) {
        return rules
                .acls()
                .select(AclFilter.newBuilder()
                        .setResourceType(Acl.ResourceType.TOPIC)
                        .setPatternType(Acl.PatternType.MATCH)
                        .setResourceName(topic)
                        .setEffect(Acl.Effect.DENY)
                        .build())
                .stream()
                .filter(acl -> acl.getOperation() == Acl.Operation.ALL || acl.getOperation() == Acl.Operation.READ)
                .flatMap(acl -> Stream.ofNullable(rules.acls().byAcl().get(acl)))
                .toList();
    }

    /** Returns kept identities, policies and ACLs in the form of a cluster's own. */
    public static AccessRules asRules(KeptRules kept) {
        var identities = AccessRules.NONE.identities();
        for (KeptIdentity identity : kept.getIdentitiesList()) {
            identities = identities.plus(
                    identity.getName(),
                    IdentityState.newBuilder()
                            .setName(identity.getName())
                            .addAllPolicies(identity.getPoliciesList())
                            .addAllGroups(identity.getGroupsList())
                            .build());
        }
        var acls = Acls.NONE.byAcl();
        for (KeptAcl acl : kept.getAclsList()) {
            acls = acls.plus(
                    acl.getAcl(),
                    AclState.newBuilder()
                            .setAcl(acl.getAcl())
                            .setIdentity(acl.getIdentity())
                            .build());
        }
        return new AccessRules(
                identities,
                AccessRules.NONE.policies().plusAll(kept.getPoliciesMap()),
                AccessRules.NONE.endedSessions(),
                new Acls(acls),
                AccessRules.NONE.quotas());
    }

    /** An invalid document has no effect. */
    private static Optional<PolicyDocument> parsed(PolicyType type, String json) {
        try {
            return json.isEmpty() ? Optional.empty() : Optional.of(PolicyDocument.parse(type, json));
        } catch (MillraceException invalid) {
            return Optional.empty();
        }
    }
}
