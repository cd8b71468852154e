package io.millrace.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.access.acl.AclValidation;
import io.millrace.access.acl.KafkaUsers;
import io.millrace.common.auth.Callers;
import io.millrace.common.auth.ScramMechanism;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.AccessKey;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.AccountServiceGrpc;
import io.millrace.proto.api.v1.Acl;
import io.millrace.proto.api.v1.AclList;
import io.millrace.proto.api.v1.AlterPasswordsRequest;
import io.millrace.proto.api.v1.DescribeAclsRequest;
import io.millrace.proto.api.v1.Identity;
import io.millrace.proto.api.v1.ListAccessKeysRequest;
import io.millrace.proto.api.v1.ListIdentitiesRequest;
import io.millrace.proto.api.v1.ListPasswordsRequest;
import io.millrace.proto.api.v1.ListPoliciesRequest;
import io.millrace.proto.api.v1.PasswordSummary;
import io.millrace.proto.api.v1.Policy;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Who may call, with which keys and passwords, and what policies and ACLs say. */
final class AccessPage {

    private static final int MAX = 200;
    private static final String ADMINISTRATOR = "Administrator";

    private AccessPage() {}

    /** @param text what names contain that are shown */
    static ObjectNode json(Viewer viewer, Visible visible, String text) {
        List<Identity> identities = visible.look(
                        AccessServiceGrpc.getListIdentitiesMethod(), ListIdentitiesRequest.getDefaultInstance())
                .getIdentitiesList();
        ObjectNode json = Json.object();
        Rights rights = visible.rights();
        json.set("may", rights.onAccess());
        json.put("allIdentities", identities.size());
        Optional<List<Acl>> acls = visible.lookIfAllowed(
                        AccessServiceGrpc.getDescribeAclsMethod(), DescribeAclsRequest.getDefaultInstance())
                .map(AclList::getAclsList);
        Optional<Map<String, Long>> counts =
                acls.map(all -> AclValidation.countByIdentity(all.stream().map(Acl::getPrincipal)));
        Optional<Set<String>> passwords = visible.lookIfAllowed(
                        AccessServiceGrpc.getListPasswordsMethod(), ListPasswordsRequest.getDefaultInstance())
                .map(all -> all.getPasswordsList().stream()
                        .map(PasswordSummary::getUser)
                        .collect(Collectors.toSet()));
        Set<String> administrators = administrators(identities);
        json.put(
                "matchingIdentities",
                matching(text, identities, Identity::getName).count());
        json.set("identities", Json.array(with(text, identities, Identity::getName), one -> {
            ObjectNode identity = identity(one, rights).put("isAdministrator", administrators.contains(one.getName()));
            counts.ifPresent(known -> identity.put("acls", known.getOrDefault(one.getName(), 0L)));
            kafkaName(one.getName()).ifPresent(name -> {
                identity.put("kafkaName", name).set("mayPassword", rights.onPassword(name));
                passwords.ifPresent(known -> identity.put("hasPassword", known.contains(name)));
            });
            return identity;
        }));
        acls.ifPresent(all -> addAcls(json, all, text, identities));
        boolean limitsAdmin = identities.stream().anyMatch(it -> it.getName().equals(Callers.ADMIN));
        visible.lookIfAllowed(AccountServiceGrpc.getListAccessKeysMethod(), ListAccessKeysRequest.getDefaultInstance())
                .ifPresent(keys -> {
                    Function<AccessKey, String> words =
                            key -> key.getId() + " " + key.getUser() + " " + key.getDescription();
                    Predicate<AccessKey> administers = key -> administrators.contains(ownerOf(key));
                    json.put("allKeys", keys.getKeysCount())
                            .put(
                                    "matchingKeys",
                                    matching(text, keys.getKeysList(), words).count())
                            .put(
                                    "administratorKeys",
                                    keys.getKeysList().stream()
                                            .filter(administers)
                                            .count());
                    json.set(
                            "keys",
                            Json.array(
                                    with(text, keys.getKeysList(), words),
                                    key -> key(key, limitsAdmin)
                                            .put("isAdministrator", administers.test(key))
                                            .put(
                                                    "isOwn",
                                                    key.getId()
                                                            .equals(viewer.caller()
                                                                    .getAccessKeyId()))
                                            .set("may", rights.onKey(key.getId()))));
                });
        visible.lookIfAllowed(AccessServiceGrpc.getListPoliciesMethod(), ListPoliciesRequest.getDefaultInstance())
                .ifPresent(policies -> {
                    json.put("allPolicies", policies.getPoliciesCount())
                            .put(
                                    "matchingPolicies",
                                    matching(text, policies.getPoliciesList(), Policy::getName)
                                            .count());
                    json.set(
                            "policies",
                            Json.array(with(text, policies.getPoliciesList(), Policy::getName), AccessPage::policy));
                });
        return json;
    }

    /** Returns the identities that have the built-in policy for administrators, themselves or through a group. */
    private static Set<String> administrators(List<Identity> identities) {
        Set<String> direct = identities.stream()
                .filter(it -> it.getPoliciesList().contains(ADMINISTRATOR))
                .map(Identity::getName)
                .collect(Collectors.toSet());
        Set<String> all = new HashSet<>(direct);
        identities.stream()
                .filter(it -> it.getGroupsList().stream().anyMatch(group -> direct.contains(Callers.GROUP + group)))
                .forEach(it -> all.add(it.getName()));
        if (identities.stream().noneMatch(it -> it.getName().equals(Callers.ADMIN))) {
            all.add(Callers.ADMIN);
        }
        return all;
    }

    private static String ownerOf(AccessKey key) {
        return key.getUser().isEmpty() ? Callers.ADMIN : Callers.USER + key.getUser();
    }

    /** Returns the name with which a user signs in with a password. Other identities have none. */
    private static Optional<String> kafkaName(String identity) {
        return Optional.of(identity)
                .filter(name -> name.startsWith(Callers.USER))
                .map(KafkaUsers::nameOf)
                .filter(name -> KafkaUsers.user(name).equals(Optional.of(identity)));
    }

    private static void addAcls(ObjectNode json, List<Acl> all, String text, List<Identity> identities) {
        Set<String> existing = identities.stream().map(Identity::getName).collect(Collectors.toSet());
        List<Acl> matching = matching(
                        text,
                        all,
                        acl -> acl.getPrincipal() + " " + acl.getResourceName() + " "
                                + String.join(" ", AclValidation.identities(acl.getPrincipal())))
                .sorted(Comparator.comparing(Acl::getPrincipal))
                .toList();
        json.put("allAcls", all.size()).put("matchingAcls", matching.size());
        json.set(
                "acls",
                Json.array(
                        matching.stream().limit(MAX).toList(),
                        acl -> Json.object()
                                .put("principal", acl.getPrincipal())
                                .put("effect", acl.getEffect().name())
                                .put("operation", acl.getOperation().name())
                                .put("resourceType", acl.getResourceType().name())
                                .put("resourceName", acl.getResourceName())
                                .put("patternType", acl.getPatternType().name())
                                .put("host", acl.getHost())
                                .put("isUnknownUser", AclValidation.isUnknownUser(acl.getPrincipal(), existing))));
    }

    /** Sets a password with the viewer's rights. It is hashed here, because browsers cannot do that on pages without TLS. */
    static ObjectNode setPassword(Viewer viewer, JsonNode body, RandomSource random) {
        String password = body.path("password").asText("");
        if (password.isEmpty()) {
            throw new MillraceException(ErrorCode.INVALID_ARGUMENT, "The password is empty; choose a long one.");
        }
        AlterPasswordsRequest.Builder request =
                AlterPasswordsRequest.newBuilder().setUser(body.path("user").asText(""));
        for (ScramMechanism mechanism : ScramMechanism.values()) {
            byte[] drawn = new byte[mechanism.keyBytes()];
            random.nextBytes(drawn);
            request.addSet(mechanism.derive(password, ScramMechanism.salt(drawn), ScramMechanism.MIN_ITERATIONS));
        }
        var unused = viewer.call(AccessServiceGrpc.getAlterPasswordsMethod(), request.build());
        return Json.object();
    }

    /** A policy with its document. */
    static ObjectNode policy(Visible visible, String name) {
        return visible
                .look(AccessServiceGrpc.getListPoliciesMethod(), ListPoliciesRequest.getDefaultInstance())
                .getPoliciesList()
                .stream()
                .filter(policy -> policy.getName().equals(name))
                .findFirst()
                .map(policy -> policy(policy).put("document", policy.getDocument()))
                .orElseThrow(
                        () -> new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "there is no policy '" + name + "'"));
    }

    private static <T> List<T> with(String text, List<T> all, Function<T, String> names) {
        return matching(text, all, names).limit(MAX).toList();
    }

    private static <T> Stream<T> matching(String text, List<T> all, Function<T, String> names) {
        String wanted = text.toLowerCase(Locale.ROOT);
        return all.stream()
                .filter(one -> names.apply(one).toLowerCase(Locale.ROOT).contains(wanted));
    }

    private static ObjectNode identity(Identity identity, Rights rights) {
        ObjectNode json = Json.object().put("name", identity.getName());
        json.set("policies", Json.texts(identity.getPoliciesList()));
        json.set("groups", Json.texts(identity.getGroupsList()));
        json.set("may", rights.onIdentity(identity.getName()));
        return json;
    }

    /** @param limitsAdmin whether the keys without a user have the policies of a stored user, instead of all permissions */
    private static ObjectNode key(AccessKey key, boolean limitsAdmin) {
        return Json.object()
                .put("id", key.getId())
                .put("description", key.getDescription())
                .put("user", key.getUser().isEmpty() && limitsAdmin ? "admin" : key.getUser())
                .put("createdMillis", key.getCreatedMillis());
    }

    /** Documents are asked for one by one: each may have some KiB. */
    private static ObjectNode policy(Policy policy) {
        return Json.object()
                .put("name", policy.getName())
                .put("builtIn", policy.getBuiltIn())
                .set("warnings", Json.texts(policy.getWarningsList()));
    }
}
