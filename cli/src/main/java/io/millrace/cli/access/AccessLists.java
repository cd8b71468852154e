package io.millrace.cli.access;

import com.google.common.base.Suppliers;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Multimaps;
import com.google.common.collect.SetMultimap;
import io.millrace.cli.connection.Cluster;
import io.millrace.cli.resource.Lookups;
import io.millrace.client.AccessClient;
import io.millrace.client.AclBinding;
import io.millrace.client.IdentityDescription;
import io.millrace.client.PolicyDescription;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.Acls;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The identities, policies, ACLs and quotas of a cluster, which the servers only list as a whole. Each list is read once, when a
 * run first needs it, and then follows the run's own changes. Not thread-safe.
 */
final class AccessLists {

    private final AccessClient access;
    private final Supplier<String> caller;
    private final Supplier<Map<String, IdentityDescription>> identities;
    private final Supplier<Map<String, String>> trustPolicies;
    private final Supplier<Map<String, String>> policies;
    private final Supplier<SetMultimap<String, AclBinding>> acls;
    private final Supplier<Map<String, Map<String, Long>>> quotas;

    private AccessLists(Cluster cluster) {
        access = cluster.access();
        caller = Suppliers.memoize(access::caller);
        identities = Suppliers.memoize(
                () -> new HashMap<>(Maps.uniqueIndex(access.identities(), IdentityDescription::name)));
        trustPolicies = Suppliers.memoize(() -> new HashMap<>(access.trustPolicies()));
        policies = Suppliers.memoize(() -> new HashMap<>(access.policies().stream()
                .collect(Collectors.toMap(PolicyDescription::name, PolicyDescription::document))));
        acls = Suppliers.memoize(() -> LinkedHashMultimap.create(Multimaps.index(access.acls(), DeclaredAcls::holder)));
        quotas = Suppliers.memoize(() -> DeclaredQuota.list(access));
    }

    static AccessLists of(Lookups lookups) {
        return lookups.shared(AccessLists.class, AccessLists::new);
    }

    String caller() {
        return caller.get();
    }

    Optional<IdentityDescription> identity(String name) {
        return Optional.ofNullable(identities.get().get(name));
    }

    /** Returns whether the caller's permissions may depend on a policy, or on a group that is given as {@code group/NAME}. */
    boolean servesCaller(String source) {
        try {
            // A token brings groups that no list shows.
            return caller().startsWith("oidc/")
                    || sources(caller(), this::identity).contains(source);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.ACCESS_DENIED) {
                throw e;
            }
            return true;
        }
    }

    /** Returns the policies of an identity, its groups as {@code group/NAME}, and their policies. */
    static Set<String> sources(String name, Function<String, Optional<IdentityDescription>> identities) {
        Set<String> sources = new LinkedHashSet<>();
        identities.apply(name).ifPresent(identity -> {
            sources.addAll(identity.policies());
            for (String group : identity.groups()) {
                sources.add(Callers.GROUP + group);
                identities.apply(Callers.GROUP + group).ifPresent(it -> sources.addAll(it.policies()));
            }
        });
        return sources;
    }

    String trustPolicy(String role) {
        return trustPolicies.get().getOrDefault(role, "");
    }

    /** @param trustPolicy empty to keep the present one */
    void putIdentity(IdentityDescription identity, Optional<String> trustPolicy) {
        if (trustPolicy.isPresent()) {
            access.putRole(identity, trustPolicy.get());
            trustPolicies.get().put(identity.name(), trustPolicy.get());
        } else {
            access.putIdentity(identity);
        }
        identities.get().put(identity.name(), identity);
    }

    Optional<String> policy(String name) {
        return Optional.ofNullable(policies.get().get(name));
    }

    List<String> policyDocuments() {
        return List.copyOf(policies.get().values());
    }

    void putPolicy(String name, String document) {
        access.putPolicy(name, document);
        policies.get().put(name, document);
    }

    Set<AclBinding> acls(String holder) {
        return new LinkedHashSet<>(acls.get().get(holder));
    }

    void createAcls(List<AclBinding> added) {
        for (List<AclBinding> part : Lists.partition(added, Acls.MAX_PER_CALL)) {
            access.createAcls(part);
            part.forEach(acl -> acls.get().put(DeclaredAcls.holder(acl), acl));
        }
    }

    void deleteAcls(List<AclBinding> removed) {
        for (List<AclBinding> part : Lists.partition(removed, Acls.MAX_PER_CALL)) {
            access.deleteAcls(part);
            part.forEach(acl -> acls.get().remove(DeclaredAcls.holder(acl), acl));
        }
    }

    /** Returns the limits of a quota by option, which the caller updates. */
    Map<String, Long> quota(String owner) {
        return quotas.get().computeIfAbsent(owner, key -> new HashMap<>());
    }
}
