package io.millrace.controller.access;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import io.millrace.access.BuiltInPolicy;
import io.millrace.access.ClusterPolicies;
import io.millrace.access.Permission;
import io.millrace.access.RequestTags;
import io.millrace.access.TagContext;
import io.millrace.access.acl.KafkaUsers;
import io.millrace.access.acl.Subjects;
import io.millrace.access.policy.Decision;
import io.millrace.access.policy.PolicyDocument;
import io.millrace.access.policy.PolicyType;
import io.millrace.common.auth.Callers;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.AccessRules;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.access.command.AccessHandlers;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.DeleteIdentityRequest;
import io.millrace.proto.api.v1.EndSessionRequest;
import io.millrace.proto.api.v1.Identity;
import io.millrace.proto.api.v1.ListIdentitiesResponse;
import io.millrace.proto.api.v1.ListPoliciesResponse;
import io.millrace.proto.api.v1.Policy;
import io.millrace.proto.api.v1.PutIdentityRequest;
import io.millrace.proto.api.v1.PutPolicyRequest;
import io.millrace.proto.api.v1.PutRoleRequest;
import io.millrace.proto.api.v1.SimulatePolicyRequest;
import io.millrace.proto.api.v1.SimulatePolicyResponse;
import io.millrace.proto.storage.v1.EndedSessionState;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** AccessService on a controller. The leader answers; the others pass the call on to it. Handlers do not block. */
public final class AccessApi implements BindableService {

    /** As IAM has names of users, groups and policies. */
    private static final Pattern NAME = Pattern.compile("[\\w+=,.@-]{1,128}", Pattern.UNICODE_CASE);

    /** Certificates and tokens bring names of others' making, and tokens those of groups, too. */
    private static final Pattern IDENTITY =
            Pattern.compile("(user|role)/[\\w+=,.@-]{1,128}|(group|certificate|oidc)/\\S{1,1024}");

    private static final Pattern SESSION = Pattern.compile("[0-9a-f]{32}");
    private static final int MAX_OWNER_LENGTH = 2048;

    private final AdminBackend backend;
    private final AdminCalls calls;
    private final AclCalls acls;
    private final QuotaCalls quotas;
    private final PasswordCalls passwords;
    private final RandomSource random;

    public AccessApi(AdminBackend backend, AdminCalls calls, Supplier<SealingKeys> sealing, RandomSource random) {
        this.backend = backend;
        this.random = random;
        this.calls = calls;
        this.acls = new AclCalls(backend);
        this.quotas = new QuotaCalls(backend);
        this.passwords = new PasswordCalls(backend, sealing, random);
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(AccessServiceGrpc.getServiceDescriptor())
                .local(AccessServiceGrpc.getGetCallerMethod(), (request, caller) -> getCaller(caller))
                .write(
                        AccessServiceGrpc.getPutIdentityMethod(),
                        this::identity,
                        (request, response) -> request.getIdentity())
                .write(AccessServiceGrpc.getPutRoleMethod(), this::role, (request, response) -> request.getRole())
                .write(AccessServiceGrpc.getDeleteIdentityMethod(), this::deletion)
                .read(AccessServiceGrpc.getListIdentitiesMethod(), request -> listIdentities())
                .write(
                        AccessServiceGrpc.getPutPolicyMethod(),
                        this::policy,
                        (request, response) -> own(request.getName(), request.getDocument()))
                .write(
                        AccessServiceGrpc.getDeletePolicyMethod(),
                        request -> MetadataCommands.deleteIdentityPolicy(request.getName()))
                .read(AccessServiceGrpc.getListPoliciesMethod(), request -> policies())
                .read(AccessServiceGrpc.getSimulatePolicyMethod(), this::simulate)
                .later(AccessServiceGrpc.getCreateAclsMethod(), acls::create)
                .read(AccessServiceGrpc.getDescribeAclsMethod(), acls::describe)
                .write(AccessServiceGrpc.getDeleteAclsMethod(), acls::delete, AclCalls::deleted)
                .later(AccessServiceGrpc.getAlterQuotaMethod(), quotas::alter)
                .later(AccessServiceGrpc.getAlterClientQuotaMethod(), quotas::alterClient)
                .read(AccessServiceGrpc.getDescribeQuotasMethod(), quotas::describe)
                .readLater(AccessServiceGrpc.getAlterPasswordsMethod(), passwords::alter)
                .read(AccessServiceGrpc.getListPasswordsMethod(), request -> passwords.list())
                .write(AccessServiceGrpc.getEndSessionMethod(), this::endedSession)
                .build();
    }

    private static void getCaller(StreamObserver<Caller> caller) {
        caller.onNext(Callers.current());
        caller.onCompleted();
    }

    /** A client may send back the trust policy that it has read. */
    private MetadataEntry identity(PutIdentityRequest request) {
        Identity identity = request.getIdentity();
        String stored = backend.image()
                .access()
                .identity(identity.getName())
                .map(IdentityState::getTrustPolicy)
                .orElse("");
        if (!identity.getTrustPolicy().isEmpty() && !identity.getTrustPolicy().equals(stored)) {
            throw invalid("PutIdentity does not change a trust policy; use PutRole.");
        }
        MetadataEntry put = MetadataCommands.putIdentity(state(identity).build());
        return request.getOnlyNew() ? onlyNew(put) : put;
    }

    /** Until the upgrade is finalized, the leader's check is the only one, which two simultaneous calls can both pass. */
    private MetadataEntry onlyNew(MetadataEntry put) {
        MetadataImage image = backend.image();
        AccessHandlers.nameTaken(image, put).ifPresent(refusal -> {
            throw refusal.exception();
        });
        return put.toBuilder()
                .setOnlyNew(image.cluster().allows(FeatureLevels.NEW_NAMES))
                .build();
    }

    private MetadataEntry role(PutRoleRequest request) {
        Identity role = request.getRole();
        if (!role.getName().startsWith(Callers.ROLE)) {
            throw invalid("'" + role.getName() + "' is not a role, so it cannot have a trust policy; write role/NAME.");
        }
        if (!role.getTrustPolicy().isEmpty()) {
            PolicyDocument.checkNew(PolicyType.TRUST, role.getTrustPolicy());
        }
        return MetadataCommands.putIdentity(
                state(role).setTrustPolicy(role.getTrustPolicy()).build());
    }

    /** Rejects a name that no identity can have. */
    public static void checkName(String name) {
        if (KafkaUsers.isWide(name)) {
            if (!KafkaUsers.user(KafkaUsers.nameOf(name)).equals(Optional.of(name))) {
                throw invalid("'" + name + "' is not a valid name; after user/, " + KafkaUsers.USER_NAMES);
            }
        } else if (!IDENTITY.matcher(name).matches()) {
            throw invalid("'" + name + "' is not a valid name; use user/NAME, role/NAME with letters, digits and"
                    + " _+=,.@-, or group/NAME, certificate/NAME or oidc/ISSUER/NAME without spaces");
        }
    }

    private IdentityState.Builder state(Identity identity) {
        checkName(identity.getName());
        // Its policies would replace the built-in Administrator, and could lock everybody out.
        if (identity.getName().equals(Callers.ADMIN)
                && backend.image().access().identity(Callers.ADMIN).isEmpty()) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_IN_USE,
                    Callers.ADMIN + " already exists: it owns the keys without a user, and may do everything. Choose"
                            + " another name. Kafka's user admin is " + Callers.KAFKA_ADMIN + ".");
        }
        for (String group : identity.getGroupsList()) {
            if (group.startsWith(Callers.GROUP)
                    || !IDENTITY.matcher(Callers.GROUP + group).matches()) {
                throw invalid("'" + group + "' is not a valid group name; write it without spaces, and without "
                        + Callers.GROUP + " before it");
            }
        }
        AccessRules access = backend.image().access();
        for (String policy : identity.getPoliciesList()) {
            if (!access.policies().containsKey(policy) && !isBuiltIn(policy)) {
                throw new MillraceException(
                        ErrorCode.RESOURCE_NOT_FOUND,
                        "There is no policy " + policy + "; `millrace policy list` shows the policies.");
            }
        }
        IdentityState.Builder state = IdentityState.newBuilder();
        if (identity.getName().startsWith(Callers.ROLE)) {
            state.setRoleUid(random.nextLong());
        }
        return state.setName(identity.getName())
                .addAllPolicies(identity.getPoliciesList())
                .addAllGroups(identity.getGroupsList());
    }

    /** The next identity of that name would inherit the trust. */
    private MetadataEntry deletion(DeleteIdentityRequest request) {
        String name = request.getName();
        AccessRules access = backend.image().access();
        for (IdentityState role : access.identities().values()) {
            if (!role.getTrustPolicy().isEmpty()
                    && !role.getName().equals(name)
                    && access.identity(name).isPresent()
                    && PolicyDocument.parse(PolicyType.TRUST, role.getTrustPolicy())
                            .names(name)) {
                throw new MillraceException(
                        ErrorCode.RESOURCE_IN_USE,
                        "The trust policy of " + role.getName() + " names " + name
                                + "; change it first with `millrace user trust`.");
            }
        }
        return MetadataCommands.deleteIdentity(name);
    }

    private ListIdentitiesResponse listIdentities() {
        return ListIdentitiesResponse.newBuilder()
                .addAllIdentities(backend.image().access().identities().values().stream()
                        .map(AccessApi::shown)
                        .toList())
                .build();
    }

    private static Identity shown(IdentityState identity) {
        return Identity.newBuilder()
                .setName(identity.getName())
                .addAllPolicies(identity.getPoliciesList())
                .addAllGroups(identity.getGroupsList())
                .setTrustPolicy(identity.getTrustPolicy())
                .build();
    }

    /** Rejects an invalid name or document of a policy. */
    public static void checkPolicy(String name, String document) {
        if (!NAME.matcher(name).matches()) {
            throw invalid("'" + name + "' is not a valid policy name; use letters, digits and _+=,.@-");
        }
        if (isBuiltIn(name)) {
            throw invalid("Policy " + name + " is built in and cannot be changed; choose another name.");
        }
        PolicyDocument.checkNew(PolicyType.IDENTITY, document);
    }

    private MetadataEntry policy(PutPolicyRequest request) {
        checkPolicy(request.getName(), request.getDocument());
        MetadataEntry put = MetadataCommands.putIdentityPolicy(request.getName(), request.getDocument());
        return request.getOnlyNew() ? onlyNew(put) : put;
    }

    private ListPoliciesResponse policies() {
        Stream<Policy> builtIn = Arrays.stream(BuiltInPolicy.values())
                .map(it -> Policy.newBuilder()
                        .setName(it.policy().name())
                        .setDocument(it.json())
                        .setBuiltIn(true)
                        .build());
        Stream<Policy> own = backend.image().access().policies().entrySet().stream()
                .map(policy -> own(policy.getKey(), policy.getValue()));
        return ListPoliciesResponse.newBuilder()
                .addAllPolicies(Stream.concat(builtIn, own)
                        .sorted(Comparator.comparing(Policy::getName))
                        .toList())
                .build();
    }

    private MetadataEntry endedSession(EndSessionRequest request) {
        if (!SESSION.matcher(request.getId()).matches() || request.getOwner().length() > MAX_OWNER_LENGTH) {
            throw invalid("A session must have an ID of 32 hexadecimal digits and an owner of at most "
                    + MAX_OWNER_LENGTH + " characters.");
        }
        return MetadataCommands.endSession(EndedSessionState.newBuilder()
                .setId(request.getId())
                .setOwner(request.getOwner())
                .setExpiresMillis(request.getExpiresMillis())
                .build());
    }

    /** Of policies of identities; those of streams have their own switch. */
    private SimulatePolicyResponse simulate(SimulatePolicyRequest request) {
        ClusterPolicies policies = ClusterPolicies.of(
                account(request.getResource()), backend.image().access(), Map.of());
        Caller simulated = simulated(request.getPrincipal());
        if (!policies.knows(simulated.getPrincipal())) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_NOT_FOUND,
                    "There is no " + request.getPrincipal() + "; `millrace user list` shows the users.");
        }
        Map<String, List<String>> context = request.getContextMap().entrySet().stream()
                .collect(Collectors.toMap(
                        entry -> entry.getKey().toLowerCase(Locale.ROOT), entry -> List.of(entry.getValue())));
        TagContext tags = new TagContext(backend.image(), request.getResource(), RequestTags.NONE);
        Decision decision = policies.decide(policies.request(
                simulated,
                new Permission(request.getAction(), request.getResource()),
                key -> context.getOrDefault(key, tags.values(key))));
        return SimulatePolicyResponse.newBuilder()
                .setOutcome(decision.outcome().name().toLowerCase(Locale.ROOT).replace('_', ' '))
                .setPolicy(decision.policy())
                .setStatement(decision.statement())
                .build();
    }

    /** A certificate can be given by its whole subject, as {@code certificate/CN=app,OU=prod}. */
    private static Caller simulated(String principal) {
        Optional<String> subject = principal.startsWith(Callers.CERTIFICATE)
                ? KafkaUsers.subject(principal.substring(Callers.CERTIFICATE.length()))
                : Optional.empty();
        return Caller.newBuilder()
                .setPrincipal(subject.flatMap(KafkaUsers::identity).orElse(principal))
                .setCertificateSubject(subject.map(Subjects::normalized).orElse(""))
                .build();
    }

    /** The one that the resource is of: everybody of this cluster is in the same. */
    private static String account(String resource) {
        String[] parts = resource.split(":", 6);
        return parts.length == 6 && !parts[4].isEmpty() ? parts[4] : "000000000000";
    }

    private static Policy own(String name, String document) {
        return Policy.newBuilder()
                .setName(name)
                .setDocument(document)
                .addAllWarnings(PolicyDocument.warnings(PolicyType.IDENTITY, document))
                .build();
    }

    private static boolean isBuiltIn(String name) {
        return Arrays.stream(BuiltInPolicy.values())
                .anyMatch(it -> it.policy().name().equals(name));
    }

    private static MillraceException invalid(String message) {
        return new MillraceException(ErrorCode.INVALID_ARGUMENT, message);
    }
}
