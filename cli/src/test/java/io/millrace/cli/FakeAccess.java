package io.millrace.cli;

import io.millrace.client.AccessClient;
import io.millrace.client.AccessKeyDescription;
import io.millrace.client.AclBinding;
import io.millrace.client.ClientIdQuota;
import io.millrace.client.HashedPassword;
import io.millrace.client.IdentityDescription;
import io.millrace.client.NewAccessKey;
import io.millrace.client.PasswordDescription;
import io.millrace.client.PolicyDescription;
import io.millrace.client.PolicySimulation;
import io.millrace.client.UserQuota;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Users and policies in memory. For one thread. */
public final class FakeAccess implements AccessClient {

    final Map<String, IdentityDescription> identities = new TreeMap<>();
    public final Map<String, String> policies = new TreeMap<>();
    private final Map<String, String> trustPolicies = new TreeMap<>();
    private final Set<AclBinding> acls = new LinkedHashSet<>();
    public final List<UserQuota> quotaChanges = new ArrayList<>();
    public final List<ClientIdQuota> clientQuotaChanges = new ArrayList<>();

    @Override
    public String caller() {
        return "user/admin";
    }

    @Override
    public List<IdentityDescription> identities() {
        return List.copyOf(identities.values());
    }

    @Override
    public void putIdentity(IdentityDescription identity) {
        identities.put(identity.name(), identity);
    }

    @Override
    public void putRole(IdentityDescription role, String trustPolicy) {
        putIdentity(role);
        trustPolicies.compute(role.name(), (name, before) -> trustPolicy.isEmpty() ? null : trustPolicy);
    }

    @Override
    public Map<String, String> trustPolicies() {
        return Map.copyOf(trustPolicies);
    }

    @Override
    public void deleteIdentity(String name) {
        identities.remove(name);
    }

    @Override
    public NewAccessKey createAccessKey(String user, String description) {
        return new NewAccessKey(new AccessKeyDescription("MRAK-" + user, description, Instant.EPOCH), "secret");
    }

    @Override
    public List<PolicyDescription> policies() {
        return policies.entrySet().stream()
                .map(policy -> new PolicyDescription(policy.getKey(), policy.getValue(), false, List.of()))
                .toList();
    }

    @Override
    public void putPolicy(String name, String document) {
        policies.put(name, document);
    }

    @Override
    public void deletePolicy(String name) {
        policies.remove(name);
    }

    /** Who has a policy of that name may do everything. */
    @Override
    public PolicySimulation simulate(String identity, String action, String resource, Map<String, String> context) {
        return identities.containsKey(identity)
                ? new PolicySimulation("allowed", "all", "1")
                : new PolicySimulation("implicitly denied", "", "");
    }

    @Override
    public List<AclBinding> acls() {
        return List.copyOf(acls);
    }

    @Override
    public void createAcls(List<AclBinding> added) {
        acls.addAll(added);
    }

    @Override
    public List<AclBinding> deleteAcls(List<AclBinding> removed) {
        return removed.stream().filter(acls::remove).toList();
    }

    @Override
    public List<UserQuota> quotas() {
        return List.copyOf(quotaChanges);
    }

    @Override
    public void alterQuota(UserQuota change) {
        quotaChanges.add(change);
    }

    @Override
    public List<ClientIdQuota> clientIdQuotas() {
        return List.copyOf(clientQuotaChanges);
    }

    @Override
    public void alterClientIdQuota(ClientIdQuota change) {
        clientQuotaChanges.add(change);
    }

    @Override
    public List<PasswordDescription> passwords() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void setPassword(String user, String password) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void importPassword(String user, List<HashedPassword> credentials) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void deletePassword(String user) {
        throw new UnsupportedOperationException();
    }
}
