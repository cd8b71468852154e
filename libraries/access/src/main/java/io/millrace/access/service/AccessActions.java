package io.millrace.access.service;

import static io.millrace.access.service.Call.call;
import static io.millrace.access.service.Call.harmless;

import io.millrace.access.acl.KafkaUsers;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.common.auth.Callers;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.AlterPasswordsRequest;
import java.util.List;

/** Declares AccessService: identities, policies, ACLs, quotas and sessions. */
final class AccessActions {

    // A password lets its holder act as the user, as an access key does.
    private static final String SET_PASSWORD = "millrace:CreateAccessKey";
    private static final String REMOVE_PASSWORD = "millrace:DeleteAccessKey";

    static final PublicService SERVICE = new PublicService(
            AccessServiceGrpc.getServiceDescriptor(),
            Handler.CONTROLLER,
            // Any caller may ask for its own identity.
            harmless(AccessServiceGrpc.getGetCallerMethod()).forAnyCaller().routine(),
            call(AccessServiceGrpc.getPutIdentityMethod(), Effect.GRANTS_ACCESS)
                    .needsOnUser("millrace:PutIdentity", it -> it.getIdentity().getName())
                    .logs("only_new")
                    .logsIn("Identity", "name policies groups trust_policy"),
            call(AccessServiceGrpc.getPutRoleMethod(), Effect.GRANTS_ACCESS)
                    .needsOnUser("millrace:PutIdentity", it -> it.getRole().getName()),
            call(AccessServiceGrpc.getDeleteIdentityMethod(), Effect.GRANTS_ACCESS)
                    .needsOnUser("millrace:DeleteIdentity", it -> it.getName())
                    .logs("name"),
            harmless(AccessServiceGrpc.getListIdentitiesMethod())
                    .needsOnUser("millrace:ListIdentities", it -> "*")
                    .routine(),
            call(AccessServiceGrpc.getPutPolicyMethod(), Effect.GRANTS_ACCESS)
                    .needsOnCluster("millrace:PutPolicy")
                    .logs("name document only_new"),
            call(AccessServiceGrpc.getDeletePolicyMethod(), Effect.GRANTS_ACCESS)
                    .needsOnCluster("millrace:DeletePolicy")
                    .logs("name"),
            harmless(AccessServiceGrpc.getListPoliciesMethod())
                    .needsOnCluster("millrace:ListPolicies")
                    .routine(),
            harmless(AccessServiceGrpc.getSimulatePolicyMethod())
                    .needsOnCluster("millrace:SimulatePolicy")
                    .logs("principal action resource !context"),
            call(AccessServiceGrpc.getCreateAclsMethod(), Effect.GRANTS_ACCESS)
                    .needsOnCluster("millrace:CreateAcls")
                    .logs("skip_invalid")
                    .logsIn("Acl", "resource_type resource_name pattern_type principal host operation effect"),
            harmless(AccessServiceGrpc.getDescribeAclsMethod())
                    .needsOnCluster("millrace:DescribeAcls")
                    .logsIn("AclFilter", "resource_type resource_name pattern_type principal host operation effect")
                    .routine(),
            call(AccessServiceGrpc.getDeleteAclsMethod(), Effect.GRANTS_ACCESS).needsOnCluster("millrace:DeleteAcls"),
            harmless(AccessServiceGrpc.getAlterQuotaMethod())
                    .needsOnCluster("millrace:AlterQuota")
                    .logs("validate_only")
                    .logsIn("Quota", "user write_bytes_per_second read_bytes_per_second max_connections max_streams")
                    .logsIn("Quota", "max_groups"),
            harmless(AccessServiceGrpc.getAlterClientQuotaMethod())
                    .needsOnCluster("millrace:AlterQuota")
                    .logs("validate_only")
                    .logsIn("ClientQuota", "user default_user client_id write_bytes_per_second read_bytes_per_second"),
            harmless(AccessServiceGrpc.getDescribeQuotasMethod())
                    .needsOnCluster("millrace:DescribeQuotas")
                    .logs("user")
                    .routine(),
            call(AccessServiceGrpc.getAlterPasswordsMethod(), Effect.GRANTS_ACCESS)
                    .needsSome(
                            List.of(SET_PASSWORD, REMOVE_PASSWORD),
                            AccessActions::passwordActions,
                            (it, names) -> Call.userArn(passwordOwner(it), names))
                    .needsComputed(
                            List.of(IndirectPermissions.CREATE_ADMINISTRATOR_KEY),
                            (it, names) -> it.getSetCount() == 0
                                    ? List.of()
                                    : IndirectPermissions.credentialsOf(passwordOwner(it), names))
                    .logs("user remove remove_all")
                    .logsIn("ScramCredential", "mechanism iterations"),
            // Kafka requires Describe on the cluster for both.
            harmless(AccessServiceGrpc.getListPasswordsMethod())
                    .needsOnCluster("millrace:DescribeAcls")
                    .routine(),
            harmless(AccessServiceGrpc.getEndSessionMethod())
                    .needsOnCluster("millrace:EndSession")
                    .logs("owner !id !expires_millis"));

    private AccessActions() {}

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
