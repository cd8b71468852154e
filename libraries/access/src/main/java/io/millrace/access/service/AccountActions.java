package io.millrace.access.service;

import static io.millrace.access.service.ActionRules.rule;
import static io.millrace.access.service.ActionRules.user;
import static io.millrace.access.service.ActionRules.userArn;

import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.common.auth.Callers;
import io.millrace.proto.api.v1.AccountServiceGrpc;
import io.millrace.proto.api.v1.CreateAccessKeyRequest;
import io.millrace.proto.api.v1.DeleteAccessKeyRequest;
import java.util.List;

/** Declares AccountService: access keys and account settings. */
final class AccountActions {

    private static final List<ActionRule<?>> RULES = List.of(
            user("CreateAccessKey", "millrace:CreateAccessKey", AccountActions::newKeyOwner)
                    .and(List.of(IndirectPermissions.CREATE_ADMINISTRATOR_KEY), IndirectPermissions::createKey),
            rule("ListAccessKeys", "millrace:ListAccessKeys", (request, names) -> names.user("*")),
            rule("DeleteAccessKey", "millrace:DeleteAccessKey", AccountActions::keyOwner),
            rule("DescribeAccount", "kinesis:DescribeAccountSettings", (request, names) -> "*"),
            rule("UpdateAccount", "kinesis:UpdateAccountSettings", (request, names) -> "*"));

    static final PublicService SERVICE =
            new PublicService(AccountServiceGrpc.getServiceDescriptor(), Handler.CONTROLLER, RULES);

    private AccountActions() {}

    private static String newKeyOwner(CreateAccessKeyRequest request) {
        return Callers.ofUser(request.getUser());
    }

    private static String keyOwner(DeleteAccessKeyRequest request, ResourceNames names) {
        return userArn(names.lookup().ownerOfKey(request.getId()), names);
    }
}
