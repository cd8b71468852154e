package io.millrace.access.service;

import static io.millrace.access.service.ActionRules.rule;
import static io.millrace.access.service.ActionRules.user;

import io.millrace.access.acl.KafkaUsers;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.common.auth.Callers;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.AlterPasswordsRequest;
import io.millrace.proto.api.v1.DeleteIdentityRequest;
import io.millrace.proto.api.v1.PutIdentityRequest;
import io.millrace.proto.api.v1.PutRoleRequest;
import java.util.List;

/** Declares AccessService: identities, policies, ACLs, quotas and sessions. */
final class AccessActions {

    // A password lets its holder act as the user, as an access key does.
    private static final String SET_PASSWORD = "millrace:CreateAccessKey";
    private static final String REMOVE_PASSWORD = "millrace:DeleteAccessKey";

    private static final List<ActionRule<?>> RULES = List.of(
            // Any caller may ask for its own identity.
            new ActionRule<>("GetCaller", List.of(), (request, names) -> List.of(), (request, names) -> "*"),
            user("PutIdentity", "millrace:PutIdentity", AccessActions::putIdentity),
            user(
                    "PutRole",
                    "millrace:PutIdentity",
                    (PutRoleRequest request) -> request.getRole().getName()),
            user("DeleteIdentity", "millrace:DeleteIdentity", DeleteIdentityRequest::getName),
            rule("ListIdentities", "millrace:ListIdentities", (request, names) -> names.user("*")),
            rule("PutPolicy", "millrace:PutPolicy", (request, names) -> names.cluster()),
            rule("DeletePolicy", "millrace:DeletePolicy", (request, names) -> names.cluster()),
            rule("ListPolicies", "millrace:ListPolicies", (request, names) -> names.cluster()),
            rule("SimulatePolicy", "millrace:SimulatePolicy", (request, names) -> names.cluster()),
            rule("CreateAcls", "millrace:CreateAcls", (request, names) -> names.cluster()),
            rule("DescribeAcls", "millrace:DescribeAcls", (request, names) -> names.cluster()),
            rule("DeleteAcls", "millrace:DeleteAcls", (request, names) -> names.cluster()),
            rule("AlterQuota", "millrace:AlterQuota", (request, names) -> names.cluster()),
            rule("AlterClientQuota", "millrace:AlterQuota", (request, names) -> names.cluster()),
            rule("DescribeQuotas", "millrace:DescribeQuotas", (request, names) -> names.cluster()),
            user("AlterPasswords", SET_PASSWORD, AccessActions::passwordOwner)
                    .choosing(List.of(SET_PASSWORD, REMOVE_PASSWORD), AccessActions::passwordActions)
                    .and(
                            List.of(IndirectPermissions.CREATE_ADMINISTRATOR_KEY),
                            (request, names) -> request.getSetCount() == 0
                                    ? List.of()
                                    : IndirectPermissions.credentialsOf(passwordOwner(request), names)),
            // Kafka requires Describe on the cluster for both.
            rule("ListPasswords", "millrace:DescribeAcls", (request, names) -> names.cluster()),
            rule("EndSession", "millrace:EndSession", (request, names) -> names.cluster()));

    static final PublicService SERVICE =
            new PublicService(AccessServiceGrpc.getServiceDescriptor(), Handler.CONTROLLER, RULES);

    private AccessActions() {}

    private static String putIdentity(PutIdentityRequest request) {
        return request.getIdentity().getName();
    }

    private static String passwordOwner(AlterPasswordsRequest request) {
        return KafkaUsers.user(request.getUser()).orElse(Callers.USER + request.getUser());
    }

    private static List<String> passwordActions(AlterPasswordsRequest request) {
        if (request.getRemoveCount() == 0 && !request.getRemoveAll()) {
            return List.of(SET_PASSWORD);
        }
        return request.getSetCount() == 0 ? List.of(REMOVE_PASSWORD) : List.of(SET_PASSWORD, REMOVE_PASSWORD);
    }
}
