package io.millrace.console;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.AccessKey;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.AccountServiceGrpc;
import io.millrace.proto.api.v1.Identity;
import io.millrace.proto.api.v1.ListAccessKeysRequest;
import io.millrace.proto.api.v1.ListIdentitiesRequest;
import io.millrace.proto.api.v1.ListPoliciesRequest;
import io.millrace.proto.api.v1.Policy;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/** Who may call, with which keys, and what policies say. */
final class AccessPage {

    private static final int MAX = 200;

    private AccessPage() {}

    /** @param text what names contain that are shown */
    static ObjectNode json(Visible visible, String text) {
        List<Identity> identities = visible.look(
                        AccessServiceGrpc.getListIdentitiesMethod(), ListIdentitiesRequest.getDefaultInstance())
                .getIdentitiesList();
        ObjectNode json = Json.object();
        Rights rights = visible.rights();
        json.set("may", rights.onAccess());
        json.put("allIdentities", identities.size());
        json.set("identities", Json.array(with(text, identities, Identity::getName), one -> identity(one, rights)));
        visible.lookIfAllowed(AccountServiceGrpc.getListAccessKeysMethod(), ListAccessKeysRequest.getDefaultInstance())
                .ifPresent(keys -> {
                    json.put("allKeys", keys.getKeysCount());
                    json.set(
                            "keys",
                            Json.array(
                                    with(
                                            text,
                                            keys.getKeysList(),
                                            key -> key.getId() + " " + key.getUser() + " " + key.getDescription()),
                                    key -> key(key).set("may", rights.onKey(key.getId()))));
                });
        visible.lookIfAllowed(AccessServiceGrpc.getListPoliciesMethod(), ListPoliciesRequest.getDefaultInstance())
                .ifPresent(policies -> {
                    json.put("allPolicies", policies.getPoliciesCount());
                    json.set(
                            "policies",
                            Json.array(with(text, policies.getPoliciesList(), Policy::getName), AccessPage::policy));
                });
        return json;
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
        String wanted = text.toLowerCase(Locale.ROOT);
        return all.stream()
                .filter(one -> names.apply(one).toLowerCase(Locale.ROOT).contains(wanted))
                .limit(MAX)
                .toList();
    }

    private static ObjectNode identity(Identity identity, Rights rights) {
        ObjectNode json = Json.object().put("name", identity.getName());
        json.set("policies", Json.texts(identity.getPoliciesList()));
        json.set("groups", Json.texts(identity.getGroupsList()));
        json.set("may", rights.onIdentity(identity.getName()));
        return json;
    }

    private static ObjectNode key(AccessKey key) {
        return Json.object()
                .put("id", key.getId())
                .put("description", key.getDescription())
                .put("user", key.getUser())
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
