package io.millrace.client.internal.admin;

import com.google.protobuf.ByteString;
import io.millrace.client.AccessClient;
import io.millrace.client.AclBinding;
import io.millrace.client.ClientIdQuota;
import io.millrace.client.HashedPassword;
import io.millrace.client.IdentityDescription;
import io.millrace.client.NewAccessKey;
import io.millrace.client.PasswordDescription;
import io.millrace.client.PolicyDescription;
import io.millrace.client.PolicySimulation;
import io.millrace.client.UserQuota;
import io.millrace.client.internal.net.BlockingCalls;
import io.millrace.common.auth.ScramMechanism;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.AccessServiceGrpc.AccessServiceStub;
import io.millrace.proto.api.v1.AlterClientQuotaRequest;
import io.millrace.proto.api.v1.AlterPasswordsRequest;
import io.millrace.proto.api.v1.AlterQuotaRequest;
import io.millrace.proto.api.v1.ClientQuota;
import io.millrace.proto.api.v1.CreateAclsRequest;
import io.millrace.proto.api.v1.DeleteAclsRequest;
import io.millrace.proto.api.v1.DeleteIdentityRequest;
import io.millrace.proto.api.v1.DeletePolicyRequest;
import io.millrace.proto.api.v1.DescribeAclsRequest;
import io.millrace.proto.api.v1.DescribeQuotasRequest;
import io.millrace.proto.api.v1.GetCallerRequest;
import io.millrace.proto.api.v1.Identity;
import io.millrace.proto.api.v1.ListIdentitiesRequest;
import io.millrace.proto.api.v1.ListPasswordsRequest;
import io.millrace.proto.api.v1.ListPoliciesRequest;
import io.millrace.proto.api.v1.PutIdentityRequest;
import io.millrace.proto.api.v1.PutPolicyRequest;
import io.millrace.proto.api.v1.PutRoleRequest;
import io.millrace.proto.api.v1.Quota;
import io.millrace.proto.api.v1.SimulatePolicyRequest;
import io.millrace.proto.api.v1.SimulatePolicyResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/** {@link AccessClient} over AccessService. Holds no state. */
public final class GrpcAccessClient extends ServiceCalls<AccessServiceStub> implements AccessClient {

    private final AccountCalls account;
    private final RandomSource random;

    public GrpcAccessClient(BlockingCalls calls, Duration timeout, RandomSource random) {
        super(calls, timeout, AccessServiceGrpc::newStub);
        this.random = random;
        account = new AccountCalls(calls, timeout);
    }

    @Override
    public String caller() {
        return call(GetCallerRequest.getDefaultInstance(), AccessServiceStub::getCaller)
                .getPrincipal();
    }

    @Override
    public List<IdentityDescription> identities() {
        return call(ListIdentitiesRequest.getDefaultInstance(), AccessServiceStub::listIdentities)
                .getIdentitiesList()
                .stream()
                .map(it -> new IdentityDescription(it.getName(), it.getPoliciesList(), it.getGroupsList()))
                .toList();
    }

    @Override
    public void putIdentity(IdentityDescription identity) {
        call(PutIdentityRequest.newBuilder().setIdentity(message(identity)).build(), AccessServiceStub::putIdentity);
    }

    @Override
    public void putRole(IdentityDescription role, String trustPolicy) {
        call(
                PutRoleRequest.newBuilder()
                        .setRole(message(role).setTrustPolicy(trustPolicy))
                        .build(),
                AccessServiceStub::putRole);
    }

    @Override
    public Map<String, String> trustPolicies() {
        return call(ListIdentitiesRequest.getDefaultInstance(), AccessServiceStub::listIdentities)
                .getIdentitiesList()
                .stream()
                .filter(role -> !role.getTrustPolicy().isEmpty())
                .collect(Collectors.toUnmodifiableMap(Identity::getName, Identity::getTrustPolicy));
    }

    private static Identity.Builder message(IdentityDescription identity) {
        return Identity.newBuilder()
                .setName(identity.name())
                .addAllPolicies(identity.policies())
                .addAllGroups(identity.groups());
    }

    @Override
    public void deleteIdentity(String name) {
        call(DeleteIdentityRequest.newBuilder().setName(name).build(), AccessServiceStub::deleteIdentity);
    }

    @Override
    public NewAccessKey createAccessKey(String user, String description) {
        return account.createAccessKey(user, description);
    }

    @Override
    public List<PolicyDescription> policies() {
        return call(ListPoliciesRequest.getDefaultInstance(), AccessServiceStub::listPolicies)
                .getPoliciesList()
                .stream()
                .map(it -> new PolicyDescription(it.getName(), it.getDocument(), it.getBuiltIn(), it.getWarningsList()))
                .toList();
    }

    @Override
    public void putPolicy(String name, String document) {
        call(PutPolicyRequest.newBuilder().setName(name).setDocument(document).build(), AccessServiceStub::putPolicy);
    }

    @Override
    public void deletePolicy(String name) {
        call(DeletePolicyRequest.newBuilder().setName(name).build(), AccessServiceStub::deletePolicy);
    }

    @Override
    public PolicySimulation simulate(String identity, String action, String resource, Map<String, String> context) {
        SimulatePolicyResponse decided = call(
                SimulatePolicyRequest.newBuilder()
                        .setPrincipal(identity)
                        .setAction(action)
                        .setResource(resource)
                        .putAllContext(context)
                        .build(),
                AccessServiceStub::simulatePolicy);
        return new PolicySimulation(decided.getOutcome(), decided.getPolicy(), decided.getStatement());
    }

    @Override
    public List<AclBinding> acls() {
        return call(DescribeAclsRequest.getDefaultInstance(), AccessServiceStub::describeAcls).getAclsList().stream()
                .map(AclConversions::binding)
                .toList();
    }

    @Override
    public void createAcls(List<AclBinding> acls) {
        call(
                CreateAclsRequest.newBuilder()
                        .addAllAcls(acls.stream().map(AclConversions::message).toList())
                        .build(),
                AccessServiceStub::createAcls);
    }

    @Override
    public List<AclBinding> deleteAcls(List<AclBinding> acls) {
        DeleteAclsRequest request = DeleteAclsRequest.newBuilder()
                .addAllFilters(acls.stream()
                        .distinct()
                        .map(AclConversions::exactFilter)
                        .toList())
                .build();
        return call(request, AccessServiceStub::deleteAcls).getDeletedList().stream()
                .flatMap(deleted -> deleted.getAclsList().stream())
                .map(AclConversions::binding)
                .toList();
    }

    @Override
    public List<UserQuota> quotas() {
        return call(DescribeQuotasRequest.getDefaultInstance(), AccessServiceStub::describeQuotas)
                .getQuotasList()
                .stream()
                .map(it -> new UserQuota(
                        it.hasUser() ? Optional.of(it.getUser()) : Optional.empty(),
                        limit(it.getWriteBytesPerSecond()),
                        limit(it.getReadBytesPerSecond()),
                        limit(it.getMaxConnections()),
                        limit(it.getMaxStreams()),
                        limit(it.getMaxGroups())))
                .toList();
    }

    @Override
    public void alterQuota(UserQuota change) {
        Quota.Builder quota = Quota.newBuilder();
        change.user().ifPresent(quota::setUser);
        change.writeBytesPerSecond().ifPresent(quota::setWriteBytesPerSecond);
        change.readBytesPerSecond().ifPresent(quota::setReadBytesPerSecond);
        change.maxConnections().ifPresent(quota::setMaxConnections);
        change.maxStreams().ifPresent(quota::setMaxStreams);
        change.maxGroups().ifPresent(quota::setMaxGroups);
        call(AlterQuotaRequest.newBuilder().setQuota(quota).build(), AccessServiceStub::alterQuota);
    }

    @Override
    public List<ClientIdQuota> clientIdQuotas() {
        return call(DescribeQuotasRequest.getDefaultInstance(), AccessServiceStub::describeQuotas)
                .getClientQuotasList()
                .stream()
                .map(it -> new ClientIdQuota(
                        it.hasUser() ? Optional.of(it.getUser()) : Optional.empty(),
                        it.getDefaultUser(),
                        it.hasClientId() ? Optional.of(it.getClientId()) : Optional.empty(),
                        limit(it.getWriteBytesPerSecond()),
                        limit(it.getReadBytesPerSecond())))
                .toList();
    }

    @Override
    public void alterClientIdQuota(ClientIdQuota change) {
        ClientQuota.Builder quota = ClientQuota.newBuilder();
        change.user().ifPresent(quota::setUser);
        if (change.defaultUser()) {
            quota.setDefaultUser(true);
        }
        change.clientId().ifPresent(quota::setClientId);
        change.writeBytesPerSecond().ifPresent(quota::setWriteBytesPerSecond);
        change.readBytesPerSecond().ifPresent(quota::setReadBytesPerSecond);
        call(AlterClientQuotaRequest.newBuilder().setQuota(quota).build(), AccessServiceStub::alterClientQuota);
    }

    @Override
    public List<PasswordDescription> passwords() {
        return call(ListPasswordsRequest.getDefaultInstance(), AccessServiceStub::listPasswords)
                .getPasswordsList()
                .stream()
                .map(it -> new PasswordDescription(it.getUser(), it.getMechanism(), it.getIterations()))
                .toList();
    }

    @Override
    public void setPassword(String user, String password) {
        if (password.isEmpty()) {
            throw new MillraceException(ErrorCode.INVALID_ARGUMENT, "The password is empty; choose a long one.");
        }
        AlterPasswordsRequest.Builder request =
                AlterPasswordsRequest.newBuilder().setUser(user);
        for (ScramMechanism mechanism : ScramMechanism.values()) {
            byte[] drawn = new byte[mechanism.keyBytes()];
            random.nextBytes(drawn);
            request.addSet(mechanism.derive(password, ScramMechanism.salt(drawn), ScramMechanism.MIN_ITERATIONS));
        }
        call(request.build(), AccessServiceStub::alterPasswords);
    }

    @Override
    public void importPassword(String user, List<HashedPassword> credentials) {
        AlterPasswordsRequest.Builder request =
                AlterPasswordsRequest.newBuilder().setUser(user);
        for (HashedPassword it : credentials) {
            request.addSetBuilder()
                    .setMechanism(it.mechanism())
                    .setIterations(it.iterations())
                    .setSalt(decoded("salt", it.salt()))
                    .setStoredKey(decoded("stored key", it.storedKey()))
                    .setServerKey(decoded("server key", it.serverKey()));
        }
        call(request.build(), AccessServiceStub::alterPasswords);
    }

    private static ByteString decoded(String what, String text) {
        try {
            return ByteString.copyFrom(Base64.getDecoder().decode(text));
        } catch (IllegalArgumentException e) {
            throw new MillraceException(ErrorCode.INVALID_ARGUMENT, "The " + what + " must be in Base64.", e);
        }
    }

    @Override
    public void deletePassword(String user) {
        call(
                AlterPasswordsRequest.newBuilder()
                        .setUser(user)
                        .setRemoveAll(true)
                        .build(),
                AccessServiceStub::alterPasswords);
    }

    private static OptionalLong limit(long value) {
        return value > 0 ? OptionalLong.of(value) : OptionalLong.empty();
    }
}
