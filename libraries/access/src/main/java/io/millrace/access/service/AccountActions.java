package io.millrace.access.service;

import static io.millrace.access.service.Call.call;
import static io.millrace.access.service.Call.harmless;

import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.common.auth.Callers;
import io.millrace.proto.api.v1.AccountServiceGrpc;
import io.millrace.proto.api.v1.DeleteAccessKeyRequest;
import java.util.List;

/** Declares AccountService: access keys and account settings. */
final class AccountActions {

    static final PublicService SERVICE = new PublicService(
            AccountServiceGrpc.getServiceDescriptor(),
            Handler.CONTROLLER,
            call(AccountServiceGrpc.getCreateAccessKeyMethod(), Effect.GRANTS_ACCESS)
                    .needsOnUser("millrace:CreateAccessKey", it -> Callers.ofUser(it.getUser()))
                    .needsComputed(
                            List.of(IndirectPermissions.CREATE_ADMINISTRATOR_KEY), IndirectPermissions::createKey)
                    .logs("description user"),
            harmless(AccountServiceGrpc.getListAccessKeysMethod())
                    .needsOnUser("millrace:ListAccessKeys", it -> "*")
                    .routine(),
            harmless(AccountServiceGrpc.getDeleteAccessKeyMethod())
                    .needs("millrace:DeleteAccessKey", AccountActions::keyOwner)
                    .logs("id"),
            harmless(AccountServiceGrpc.getDescribeAccountMethod())
                    .needs("kinesis:DescribeAccountSettings", (it, names) -> "*")
                    .routine(),
            harmless(AccountServiceGrpc.getUpdateAccountMethod())
                    .needs("kinesis:UpdateAccountSettings", (it, names) -> "*")
                    .logs("committed"));

    private AccountActions() {}

    private static String keyOwner(DeleteAccessKeyRequest request, ResourceNames names) {
        return Call.userArn(names.lookup().ownerOfKey(request.getId()), names);
    }
}
